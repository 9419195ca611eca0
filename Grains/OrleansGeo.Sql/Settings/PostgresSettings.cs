using System.Collections.Frozen;
using static OrleansGeo.Sql.SettingForms;

namespace OrleansGeo.Sql;

/// <summary>The settings of PostgreSQL 15 that have no counterpart here.</summary>
internal static class PostgresSettings
{
    private static readonly FrozenSet<string> s_switchedOn = Identifiers.Words("""
        check_function_bodies enable_async_append enable_bitmapscan enable_gathermerge enable_hashagg enable_hashjoin
        enable_incremental_sort enable_indexonlyscan enable_indexscan enable_material enable_memoize enable_mergejoin enable_nestloop
        enable_parallel_append enable_parallel_hash enable_partition_pruning enable_seqscan enable_sort enable_tidscan geqo jit
        jit_expressions jit_tuple_deforming parallel_leader_participation row_security synchronize_seqscans
        """);

    /// <summary>The settings that change no result, and only tune PostgreSQL. They keep their value, and have no effect.</summary>
    public static ImmutableArray<Setting> Tuning { get; } =
    [
        .. s_switchedOn.Order(StringComparer.Ordinal).Select(static name => Flag(name, "on")),
        Flag("enable_partitionwise_aggregate", "off"),
        Flag("enable_partitionwise_join", "off"),
        FlagOr("constraint_exclusion", "partition", "partition"),
        FlagOr("force_parallel_mode", "off", "regress"),
        FlagOr("synchronous_commit", "on", "local", "remote_write", "remote_apply"),
        OneOf("plan_cache_mode", "auto", "force_generic_plan", "force_custom_plan"),
        Memory("work_mem", "4MB", leastKilobytes: 64),
        Memory("maintenance_work_mem", "64MB", leastKilobytes: 1024),
        Memory("temp_buffers", "8MB", leastKilobytes: 800, unitKilobytes: 8),
        Memory("effective_cache_size", "4GB", leastKilobytes: 8, unitKilobytes: 8),
        Memory("min_parallel_index_scan_size", "512kB", leastKilobytes: 0, unitKilobytes: 8),
        Memory("min_parallel_table_scan_size", "8MB", leastKilobytes: 0, unitKilobytes: 8),
        Cost("jit_above_cost", "100000", least: -1),
        Cost("jit_inline_above_cost", "500000", least: -1),
        Cost("jit_optimize_above_cost", "500000", least: -1),
        Cost("seq_page_cost", "1"),
        Cost("random_page_cost", "4"),
        Cost("cpu_tuple_cost", "0.01"),
        Cost("cpu_index_tuple_cost", "0.005"),
        Cost("cpu_operator_cost", "0.0025"),
        Cost("parallel_setup_cost", "1000"),
        Cost("parallel_tuple_cost", "0.1"),
        Number("default_statistics_target", "100", 1, 10_000),
        Number("from_collapse_limit", "8", 1, int.MaxValue),
        Number("geqo_threshold", "12", 2, int.MaxValue),
        Number("join_collapse_limit", "8", 1, int.MaxValue),
        Number("max_parallel_maintenance_workers", "2", 0, 1024),
        Number("max_parallel_workers_per_gather", "2", 0, 1024),

        // Dumps set these. PostgreSQL has transaction_timeout from version 17.
        Flag("escape_string_warning", "on"),
        OneOf("xmloption", "content", "document"),
        Only("default_table_access_method", "heap"),
        Only("default_tablespace", "", "pg_default"),
        Only("default_with_oids", "off", "false"),
        Only(SessionSettings.QuotesAll, "off", "false"),
        Only("transaction_timeout", "0"),
    ];

    /// <summary>The other settings that a session of PostgreSQL can change.</summary>
    public static FrozenSet<string> OfSession { get; } = Identifiers.Words("""
        allow_in_place_tablespaces allow_system_table_mods array_nulls backend_flush_after backslash_quote backtrace_functions
        client_connection_check_interval commit_delay commit_siblings compute_query_id cursor_tuple_fraction deadlock_timeout
        debug_discard_caches debug_pretty_print debug_print_parse debug_print_plan debug_print_rewritten
        default_text_search_config default_toast_compression default_transaction_deferrable
        dynamic_library_path effective_io_concurrency exit_on_error extension_destdir geqo_effort geqo_generations
        geqo_pool_size geqo_seed geqo_selection_bias gin_fuzzy_search_limit gin_pending_list_limit hash_mem_multiplier
        idle_session_timeout ignore_checksum_failure jit_dump_bitcode
        lc_messages lc_monetary lc_numeric lc_time lo_compat_privileges local_preload_libraries log_duration log_error_verbosity
        log_executor_stats log_lock_waits log_min_duration_sample log_min_duration_statement log_min_error_statement log_min_messages
        log_parameter_max_length log_parameter_max_length_on_error log_parser_stats log_planner_stats log_replication_commands log_statement
        log_statement_sample_rate log_statement_stats log_temp_files log_transaction_sample_rate logical_decoding_work_mem
        maintenance_io_concurrency max_parallel_workers max_stack_depth
        password_encryption recursive_worktable_factor restrict_nonsystem_relation_kind role seed
        session_preload_libraries session_replication_role ssl_renegotiation_limit stats_fetch_consistency tcp_keepalives_count
        tcp_keepalives_idle tcp_keepalives_interval tcp_user_timeout temp_file_limit temp_tablespaces timezone_abbreviations trace_notify
        trace_sort track_activities track_counts track_functions track_io_timing track_wal_io_timing transaction_deferrable
        transform_null_equals update_process_title vacuum_cost_delay vacuum_cost_limit vacuum_cost_page_dirty vacuum_cost_page_hit
        vacuum_cost_page_miss vacuum_failsafe_age vacuum_freeze_min_age vacuum_freeze_table_age vacuum_multixact_failsafe_age
        vacuum_multixact_freeze_min_age vacuum_multixact_freeze_table_age wal_compression wal_consistency_checking wal_init_zero wal_recycle
        wal_sender_timeout wal_skip_threshold xmlbinary zero_damaged_pages
        """);

    /// <summary>The other settings that a session of PostgreSQL can only read.</summary>
    public static FrozenSet<string> OfServer { get; } = Identifiers.Words("""
        archive_cleanup_command archive_command archive_library archive_mode archive_timeout authentication_timeout autovacuum
        autovacuum_analyze_scale_factor autovacuum_analyze_threshold autovacuum_freeze_max_age autovacuum_max_workers
        autovacuum_multixact_freeze_max_age autovacuum_naptime autovacuum_vacuum_cost_delay autovacuum_vacuum_cost_limit
        autovacuum_vacuum_insert_scale_factor autovacuum_vacuum_insert_threshold autovacuum_vacuum_scale_factor autovacuum_vacuum_threshold
        autovacuum_work_mem bgwriter_delay bgwriter_flush_after bgwriter_lru_maxpages bgwriter_lru_multiplier block_size bonjour
        bonjour_name checkpoint_completion_target checkpoint_flush_after checkpoint_timeout checkpoint_warning cluster_name config_file
        data_checksums data_directory data_directory_mode data_sync_retry db_user_namespace debug_assertions dynamic_shared_memory_type
        event_source external_pid_file fsync full_page_writes hba_file hot_standby hot_standby_feedback huge_page_size huge_pages ident_file
        ignore_invalid_pages ignore_system_indexes jit_debugging_support jit_profiling_support jit_provider krb_caseins_users
        krb_server_keyfile lc_ctype listen_addresses log_autovacuum_min_duration log_checkpoints log_connections log_destination
        log_directory log_disconnections log_file_mode log_filename log_hostname log_line_prefix log_recovery_conflict_waits
        log_rotation_age log_rotation_size log_startup_progress_interval log_timezone log_truncate_on_rotation logging_collector
        max_connections max_files_per_process max_function_args max_locks_per_transaction max_logical_replication_workers
        max_pred_locks_per_page max_pred_locks_per_relation max_pred_locks_per_transaction max_prepared_transactions max_replication_slots
        max_slot_wal_keep_size max_standby_archive_delay max_standby_streaming_delay max_sync_workers_per_subscription max_wal_senders
        max_wal_size max_worker_processes min_dynamic_shared_memory min_wal_size old_snapshot_threshold port post_auth_delay pre_auth_delay
        primary_conninfo primary_slot_name promote_trigger_file recovery_end_command recovery_init_sync_method recovery_min_apply_delay
        recovery_prefetch recovery_target recovery_target_action recovery_target_inclusive recovery_target_lsn recovery_target_name
        recovery_target_time recovery_target_timeline recovery_target_xid remove_temp_files_after_crash restart_after_crash restore_command
        segment_size shared_buffers shared_memory_size shared_memory_size_in_huge_pages shared_memory_type shared_preload_libraries ssl
        ssl_ca_file ssl_cert_file ssl_ciphers ssl_crl_dir ssl_crl_file ssl_dh_params_file ssl_ecdh_curve ssl_key_file ssl_library
        ssl_max_protocol_version ssl_min_protocol_version ssl_passphrase_command ssl_passphrase_command_supports_reload
        ssl_prefer_server_ciphers superuser_reserved_connections synchronous_standby_names syslog_facility syslog_ident
        syslog_sequence_numbers syslog_split_messages trace_recovery_messages track_activity_query_size track_commit_timestamp
        unix_socket_directories unix_socket_group unix_socket_permissions vacuum_defer_cleanup_age wal_block_size wal_buffers
        wal_decode_buffer_size wal_keep_size wal_level wal_log_hints wal_receiver_create_temp_slot wal_receiver_status_interval
        wal_receiver_timeout wal_retrieve_retry_interval wal_segment_size wal_sync_method wal_writer_delay wal_writer_flush_after
        """);

    private static Setting Only(string name, params string[] values) =>
        OneOf(name, values) with { Accepted = $"\"{values[0]}\"", IsValidInPostgres = static _ => true };
}
