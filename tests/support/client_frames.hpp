// Frames of the client port as its clients make them. Shared by the port's own test and by the one
// that stops nodes under load.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "schemas/engine/envelope_generated.h"
#include "schemas/native.hpp"

namespace millrace::test {

struct sent_command {
  std::uint64_t tag = 0;
  std::string plant = "hamburg", kind, id;
  std::uint8_t command = 0;
  bytes body;
  std::string key = {};
  std::string person = {};
};

inline std::string frame_of(const std::string& token, const std::vector<sent_command>& commands) {
  flatbuffers::FlatBufferBuilder b;
  engine::FrameT f;
  f.token = token;
  for (const auto& c : commands) {
    auto one = std::make_unique<engine::CommandT>();
    one->token_tag = c.tag;
    one->plant = c.plant;
    one->kind = c.kind;
    one->id = c.id;
    one->command = c.command;
    one->body = c.body;
    one->key = c.key;
    one->on_behalf_of = c.person;
    f.commands.push_back(std::move(one));
  }
  b.Finish(engine::Frame::Pack(b, &f));
  return {reinterpret_cast<const char*>(b.GetBufferPointer()), b.GetSize()};
}

}  // namespace millrace::test
