// Validates the members of request_members.hpp, and a mapping's "login".
#pragma once

#include <span>

#include "nodes/common/json_value.hpp"

namespace millrace {

/// What these checks need of those in mapping_check.cpp. Each `at` is a pointer into the file.
class template_checker {
 public:
  using name_groups = std::initializer_list<std::span<const std::string_view>>;

  virtual ~template_checker() = default;
  virtual void found(std::string at, std::string what) = 0;
  /// Finds the members that are neither `allowed` nor in a group.
  virtual void only(const json_value& node, const std::string& at,
                    std::initializer_list<std::string_view> allowed, name_groups groups) = 0;
  virtual void path(const std::string& at, const json_value* node, bool in_each) = 0;
  virtual void condition(const std::string& at, const json_value* node, bool in_each) = 0;
  /// A template that is sent, and so may read secrets.
  virtual void sent_body(const std::string& at, const json_value& node, bool in_each) = 0;
  virtual void pattern_or_template(const std::string& at, const json_value& node, bool in_each,
                                   bool is_sent) = 0;
};

/// Each function checks the members that `node` has, and leaves unknown ones to its caller.
class request_checker {
 public:
  /// Both outlive it.
  request_checker(const json_value& file, template_checker& templates)
      : file_(file), templates_(templates) {}

  /// Until the next call, requests belong to this rule. Null = to none.
  void enter_rule(const json_value* rule) { rule_ = rule; }
  /// A path and a body, or a statement; and the formats of both directions.
  void target(const std::string& at, const json_value& node);
  void formats(const std::string& at, const json_value& node);
  void outcomes(const std::string& at, const json_value& node);
  void late_result(const std::string& at, const json_value& node);
  /// For a rule with "requests".
  void transaction(const std::string& at, const json_value& rule);
  void login(const std::string& at, const json_value& node);

 private:
  void statement(const std::string& at, const json_value& node);
  void headers(const std::string& at, const json_value& node, bool in_each);
  /// A request that stands alone and books nothing.
  void query(const std::string& at, const json_value& node);
  void seconds(const std::string& at, const json_value* node);

  const json_value& file_;
  template_checker& templates_;
  const json_value* rule_ = nullptr;
};

}  // namespace millrace
