// The transports in this program.
// To add one, include its header and add one line to the table.
#include "nodes/adapters/transport/transport_table.hpp"

#include "nodes/adapters/amqp/amqp_transport.hpp"
#include "nodes/adapters/folder/folder_transport.hpp"
#include "nodes/adapters/ftp/ftp_transport.hpp"
#include "nodes/adapters/kafka/kafka_transport.hpp"
#include "nodes/adapters/sftp/sftp_transport.hpp"

namespace millrace::transports {

std::span<const table_entry> all_transports() {
  static const std::vector<table_entry> table{
      // The transport, the name of its connector, and the name of its feed.
      {folder::transport(), "", "file_feed"},
      {sftp::transport(), "sftp", "sftp_feed"},
      {ftp::transport(), "ftp", "ftp_feed"},
      {amqp::transport(), "amqp", "amqp_feed"},
      {connectors::kafka::transport(), "kafka_topics", "kafka_topics_feed"},
  };
  return table;
}

}  // namespace millrace::transports
