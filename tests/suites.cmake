# Which tests `./mill test` leaves to `./mill test --all`, and how CTest schedules them. A new test is in the quick
# suite. If it starts the program and needs more than a few seconds of processor time, it usually belongs here.
set(LONG_TESTS  # the slowest first, because CTest starts them in this order
  slow_erp_test transport_matrix_test simulation_slow_erp simulation_slow_erp_mutants
  input_limits_test edge_values_test console_pages_test console_quality_test console_connect_test console_history_test console_recall_test
  console_alone_test drill_counts_test
  tryton_users_test erp_life_cycle_test simulation plant_model_coverage_test custom_connector_test tryton_connector_test
  simulation_mutants simulation_cluster_mutants plant_model_test opcua_connector_test simulation_cluster simulation_members
  simulation_failover sql_feed_test workbook_limits_test custom_kind_test recall_views_test monitoring_test lost_disk_test
  lost_time_test lost_holds_test total_loss_test lost_majority_test returning_node_test slow_links_test request_budgets_test ways_in_test tryton_restore_test posting_keys_test practice_test
  cluster_failover_test early_warnings_test procedures_test cluster_edge_test request_cost_test backup_schedule_test
  file_transports_test subscriptions_test ten_systems_test opcua_controller_test sql_query_test
  sftp_amqp_soap_test amqp_connector_test kafka_topics_test kafka_feed_test sql_faults_test sap_connector_test tryton_contract_test sql_connector_test config_files_test
  tryton_demo_test certificates_test cluster_upgrade_test membership_test operator_mistakes_test erp_catch_up_test
  documents_contract_test whole_hold_test cli_failover_test opcua_contract_test replicated_endpoints_test
  cluster_members_test mqtt_connector_test sparkplug_connector_test cluster_disks_test cluster_secrets_test
  cluster_snapshot_test record_groups_test cluster_growth_test everyday_cli_test recall_drill_test backup_history_test
  partial_copy_test mapping_authoring_test step_aside_test replica_repair_test table_import_test production_cases_test
  endpoint_inputs_test bit_flips_test authorization_test mapped_doubts_test tutorial restore_guide_test rest_contract_test
  rest_outcomes_test released_data_test doctor_test sole_replica_test event_feed_test clients_test posting_order_test
  quality_limits_test recall_doubts_test recall_balance_test lookup_views_test message_log_test mapped_records_test
  less_evidence_test reworded_test stock_without_lot_test history_import_test history_undo_test undo_model_test loose_ends_test
  sap_states_test sap_codes_test sap_lists_test recount_test cluster_nodes_test cluster_backup_test stopped_stock_test
  history_sheets_test missing_sources_test history_slips_test corrected_stops_test time_set_back_test waiting_holds_test released_cli_test
  wrong_clock_test scope_names_test scope_making_test scope_contents_test scope_equipment_test scope_holds_test scope_cli_test
  scope_corrections_test scope_limits_test scope_import_test scope_released_data_test scope_unaccounted_work_test
  subscription_sender_test outbound_formats_test vendors_test mapping_requests_test shipping_stop_test bakery_model_test)
get_directory_property(scenario_tests TESTS)
list(FILTER scenario_tests INCLUDE REGEX "^scenario_")
list(APPEND LONG_TESTS ${scenario_tests})
if(NOT TEST tutorial)
  list(REMOVE_ITEM LONG_TESTS tutorial)
endif()
set(cost 1000)
foreach(name IN LISTS LONG_TESTS)
  math(EXPR cost "${cost} - 1")
  set_property(TEST ${name} APPEND PROPERTY LABELS long)
  set_property(TEST ${name} PROPERTY COST ${cost})
endforeach()

# `.ci/run` adds these long tests of compatibility and safety to the quick suite. `.ci/full` runs all tests.
set_property(TEST released_data_test cluster_upgrade_test lost_disk_test less_evidence_test recall_views_test recall_drill_test
  recall_doubts_test recall_balance_test whole_hold_test wrong_clock_test scope_names_test scope_making_test scope_contents_test
  scope_equipment_test scope_holds_test scope_corrections_test scope_released_data_test scope_unaccounted_work_test
  lost_time_test stopped_stock_test shipping_stop_test edge_values_test APPEND PROPERTY LABELS gate)

# Excerpts keep a story with each real system, and a short run of each model, in the quick suite.
function(millrace_excerpt script)
  get_filename_component(name "${script}" NAME_WE)
  millrace_python_test(${name}_excerpt "${script}" excerpt ${ARGN})
endfunction()
millrace_excerpt(connectors/tryton_demo_test.py Scripts.test_demo)
millrace_excerpt(connectors/file_transports_test.py Sftp.test_files_in_both_directions Ftp.test_files_in_both_directions)
millrace_excerpt(connectors/kafka_feed_test.py Contract.test_messages_are_structured_cloud_events_keyed_by_actor)
millrace_excerpt(connectors/subscriptions_test.py Webhook.test_a_new_subscriber_starts_with_all_master_data)
millrace_excerpt(connectors/sparkplug_connector_test.py Sparkplug.test_counter_with_reset_gap_and_sequence_wrap)
millrace_excerpt(connectors/sql_feed_test.py PostgresContract.test_through_odbc MariaDbContract.test_views_equal_the_api)
millrace_excerpt(monitoring/monitoring_test.py Rules)
millrace_excerpt(history/history_import_test.py Gaps LivePlant LaterChanges)
millrace_excerpt(e2e/plant_model/plant_model_test.py Histories.test_seeds_on_one_node)
add_test(NAME simulation_excerpt COMMAND simulation --seeds 20)
add_test(NAME simulation_cluster_excerpt COMMAND simulation --nodes 3 --seeds 8)
add_test(NAME simulation_slow_erp_excerpt COMMAND simulation --slow-erp --nodes 3 --seeds 4)
set_tests_properties(simulation_excerpt simulation_cluster_excerpt simulation_slow_erp_excerpt PROPERTIES LABELS excerpt)

# `./mill test` gives each core three slots, because most tests wait for other processes. These never wait.
set_tests_properties(input_limits_test edge_values_test simulation simulation_cluster simulation_members simulation_failover simulation_mutants
  simulation_cluster_mutants simulation_slow_erp simulation_slow_erp_mutants plant_model_coverage_test PROPERTIES PROCESSORS 2)
# On a starved machine, followers miss heartbeats and start elections. A node is then rightly unready, which this test forbids.
set_tests_properties(event_feed_test PROPERTIES RUN_SERIAL TRUE)
# The slowest of the quick suite start first. On its first run, Tryton needs a minute to create its database.
set_tests_properties(tryton_demo_test_excerpt console_jobs_test console_start_test live_demo_test sap_users_test PROPERTIES COST 500)

# `./mill test` lengthens the election timeout, so that a stalled process changes no leader. Tests of failover keep the real one.
set_tests_properties(cli_failover_test cluster_disks_test cluster_edge_test cluster_failover_test cluster_members_test cluster_nodes_test
  cluster_upgrade_test lost_disk_test membership_test older_leader_test slow_links_test step_aside_test
  PROPERTIES ENVIRONMENT_MODIFICATION MILLRACE_LEADER_GRACE_MS=unset:)

# A timeout only ends a hang, so it is several times what a busy machine needs.
get_directory_property(all_tests TESTS)
foreach(name IN LISTS all_tests)
  get_property(labels TEST ${name} PROPERTY LABELS)
  set(minutes 15)
  if(long IN_LIST labels AND NOT gate IN_LIST labels)
    set(minutes 30)
  endif()
  if(CMAKE_CXX_FLAGS MATCHES -fsanitize)
    math(EXPR minutes "${minutes} * 3")
  endif()
  math(EXPR seconds "${minutes} * 60")
  set_tests_properties(${name} PROPERTIES TIMEOUT ${seconds})
  if(name MATCHES "^simulation")
    set_tests_properties(${name} PROPERTIES REQUIRED_FILES $<TARGET_FILE:simulation>)
  elseif(name MATCHES "^scenario_")
    set_tests_properties(${name} PROPERTIES REQUIRED_FILES $<TARGET_FILE:millrace>)
  endif()
endforeach()
