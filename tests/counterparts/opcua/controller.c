// A small controller on open62541's server. It has low operation limits, a long keep-alive and
// texts of eight characters, and protects passwords with the policy Basic256.
//
// Usage: controller PORT CERTIFICATE KEY. Requests are lines on standard input:
//   set NAME VALUE STATUS UNIX_MS | held | logons
#include <open62541/plugin/accesscontrol_default.h>
#include <open62541/plugin/historydata/history_data_backend_memory.h>
#include <open62541/plugin/historydata/history_data_gathering_default.h>
#include <open62541/plugin/historydata/history_database_default.h>
#include <open62541/plugin/pki_default.h>
#include <open62541/server.h>
#include <open62541/server_config_default.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

enum { devices = 16, places = 4, text_max = 8 };

static UA_Server* server;
static UA_HistoryDataGathering gathering;
static UA_UInt16 space;
static UA_String held[places];
static int failed_logons;

static UA_ByteString content_of(const char* path) {
  UA_ByteString out = {0, malloc(8192)};
  FILE* file = fopen(path, "rb");
  out.length = fread(out.data, 1, 8192, file);
  fclose(file);
  return out;
}

static UA_StatusCode check_password(const UA_String* user, const UA_ByteString* password,
                                    size_t count, const UA_UsernamePasswordLogin* known,
                                    void** session, void* context) {
  if (UA_String_equal(password, &known->password)) return UA_STATUSCODE_GOOD;
  ++failed_logons;
  return UA_STATUSCODE_BADUSERACCESSDENIED;
}

static UA_StatusCode read_held(UA_Server* s, const UA_NodeId* session, void* a,
                               const UA_NodeId* node, void* b, UA_Boolean stamp,
                               const UA_NumericRange* range, UA_DataValue* out) {
  out->hasValue = true;
  return UA_Variant_setArrayCopy(&out->value, held, places, &UA_TYPES[UA_TYPES_STRING]);
}

static UA_StatusCode write_held(UA_Server* s, const UA_NodeId* session, void* a,
                                const UA_NodeId* node, void* b, const UA_NumericRange* range,
                                const UA_DataValue* in) {
  if (in->value.arrayLength != places) return UA_STATUSCODE_BADTYPEMISMATCH;
  for (int i = 0; i < places; ++i) {
    UA_String_copy((UA_String*)in->value.data + i, held + i);
    if (held[i].length > text_max) held[i].length = text_max;
  }
  return UA_STATUSCODE_GOOD;
}

static void set(char* name, char* text, UA_StatusCode status, long long unix_ms) {
  UA_String word = UA_STRING(text);
  UA_UInt32 count = (UA_UInt32)atol(text);
  UA_Double measured = atof(text);
  UA_DataValue value = {.hasValue = true, .hasStatus = true, .hasSourceTimestamp = true};
  value.status = status;
  value.sourceTimestamp =
      unix_ms ? UA_DATETIME_UNIX_EPOCH + unix_ms * UA_DATETIME_MSEC : UA_DateTime_now();
  if (strstr(name, "Order"))
    UA_Variant_setScalar(&value.value, &word, &UA_TYPES[UA_TYPES_STRING]);
  else if (strstr(name, "Good"))
    UA_Variant_setScalar(&value.value, &count, &UA_TYPES[UA_TYPES_UINT32]);
  else
    UA_Variant_setScalar(&value.value, &measured, &UA_TYPES[UA_TYPES_DOUBLE]);
  if (UA_Server_writeDataValue(server, UA_NODEID_STRING(space, name), value)) abort();
}

/// `name` is a format for the device's number.
static void add_variables(const char* name, int type, bool has_history) {
  for (int device = 0; device < devices; ++device) {
    char text[40];
    snprintf(text, sizeof text, name, device);
    const UA_NodeId id = UA_NODEID_STRING(space, text);
    UA_VariableAttributes with = UA_VariableAttributes_default;
    with.dataType = UA_TYPES[type].typeId;
    with.accessLevel = has_history ? 0x05 : 0x01;
    with.historizing = has_history;
    UA_Server_addVariableNode(server, id, UA_NODEID_NUMERIC(0, UA_NS0ID_OBJECTSFOLDER),
                              UA_NODEID_NUMERIC(0, UA_NS0ID_ORGANIZES),
                              UA_QUALIFIEDNAME(space, text), UA_NODEID_NULL, with, NULL, NULL);
    set(text, type == UA_TYPES_STRING ? "O1" : "75", 0, 0);
    const UA_HistorizingNodeIdSettings kept = {UA_HistoryDataBackend_Memory(1, 100), 100,
                                               UA_HISTORIZINGUPDATESTRATEGY_VALUESET};
    if (has_history) gathering.registerNodeId(server, gathering.context, &id, kept);
  }
}

static void configure(UA_ServerConfig* config, char** arguments) {
  static char url[40];
  const UA_ByteString certificate = content_of(arguments[2]), key = content_of(arguments[3]);
  UA_ServerConfig_setDefaultWithSecurityPolicies(config, (UA_UInt16)atoi(arguments[1]),
                                                 &certificate, &key, NULL, 0, NULL, 0, NULL, 0);
  snprintf(url, sizeof url, "opc.tcp://127.0.0.1:%s", arguments[1]);
  config->serverUrls[0] = UA_STRING(url);
  config->applicationDescription.applicationUri = UA_STRING("urn:acme:controller");
  const UA_UsernamePasswordLogin login = {UA_STRING("millrace"), UA_STRING("line-password")};
  const UA_String policy = UA_STRING("http://opcfoundation.org/UA/SecurityPolicy#Basic256");
  UA_AccessControl_defaultWithLoginCallback(config, false, &policy, 1, &login, check_password,
                                            NULL);
  config->maxMonitoredItemsPerCall = config->maxNodesPerRead = 20;
  UA_CertificateVerification_AcceptAll(&config->secureChannelPKI);
  UA_CertificateVerification_AcceptAll(&config->sessionPKI);
  config->keepAliveCountLimits.min = config->keepAliveCountLimits.max = 5000;
  config->lifeTimeCountLimits.min = 15000;
  config->samplingIntervalLimits.min = config->publishingIntervalLimits.min = 10;
  gathering = UA_HistoryDataGathering_Default(devices);
  config->historyDatabase = UA_HistoryDatabase_default(gathering);
}

static void respond(const char* line) {
  char name[40], text[40];
  unsigned status = 0;
  long long at = 0;
  if (sscanf(line, "set %39s %39s %u %lld", name, text, &status, &at) == 4)
    set(name, text, status, at);
  printf("=");
  for (int i = 0; i < places && line[0] == 'h'; ++i)
    printf(" %.*s", (int)held[i].length, held[i].length ? (char*)held[i].data : "");
  if (line[0] == 'l') printf(" %d", failed_logons);
  printf("\n");
  fflush(stdout);
}

int main(int count, char** arguments) {
  static UA_ServerConfig config;
  configure(&config, arguments);
  server = UA_Server_newWithConfig(&config);
  space = UA_Server_addNamespace(server, "urn:acme:line");
  add_variables("D%d.Good", UA_TYPES_UINT32, false);
  add_variables("D%d.Order", UA_TYPES_STRING, false);
  add_variables("D%d.Temperature", UA_TYPES_DOUBLE, true);
  UA_VariableAttributes list = UA_VariableAttributes_default;
  list.dataType = UA_TYPES[UA_TYPES_STRING].typeId;
  list.accessLevel = 0x03;
  UA_Server_addDataSourceVariableNode(server, UA_NODEID_STRING(space, "Line.HeldLots"),
                                      UA_NODEID_NUMERIC(0, UA_NS0ID_OBJECTSFOLDER),
                                      UA_NODEID_NUMERIC(0, UA_NS0ID_ORGANIZES),
                                      UA_QUALIFIEDNAME(space, "HeldLots"), UA_NODEID_NULL, list,
                                      (UA_DataSource){read_held, write_held}, NULL, NULL);
  if (UA_Server_run_startup(server)) return 1;
  respond("");
  for (char line[200];; UA_Server_run_iterate(server, false)) {
    struct pollfd input = {0, POLLIN, 0};
    if (poll(&input, 1, 5) <= 0) continue;
    if (!fgets(line, sizeof line, stdin)) return 0;
    respond(line);
  }
}
