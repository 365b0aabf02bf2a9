package dev.freno.change.script;

import java.util.regex.Pattern;

/**
 * The settings that a script may change: those that affect each chunk as they would affect the plain statement. Many
 * others do not. For example, {@code SET seed} would start the same random numbers in each chunk, and with
 * {@code system_versioning_asof}, freno's queries would find other rows than its {@code DELETE}.
 */
final class HarmlessSettings {
    /** A name with a dot belongs to an extension or to the application, as {@code app.tenant} does. */
    private static final Pattern POSTGRESQL = anyOf("""
            .+\\..+ role authorization schema search_path row_security constraints session_replication_role
            time timezone timezone_abbreviations datestyle intervalstyle lc_\\w+ names client_encoding xml xmloption xmlbinary
            bytea_output standard_conforming_strings escape_string_warning backslash_quote array_nulls transform_null_equals
            quote_all_identifiers check_function_bodies default_(text_search_config|tablespace|table_access_method)
            default_(toast_compression|with_oids|statistics_target) application_name client_min_messages log_\\w+ track_\\w+
            synchronous_commit commit_(delay|siblings) wal_compression deadlock_timeout idle_session_timeout tcp_\\w+
            enable_\\w+ \\w+_cost \\w*work_mem hash_mem_multiplier temp_\\w+ effective_\\w+ maintenance_io_concurrency
            jit\\w* geqo\\w* \\w*parallel_\\w+ \\w+_collapse_limit constraint_exclusion plan_cache_mode cursor_tuple_fraction
            recursive_worktable_factor synchronize_seqscans gin_pending_list_limit max_stack_depth vacuum_\\w+
            backend_flush_after client_connection_check_interval compute_query_id io_combine_limit""");

    private static final Pattern MYSQL = anyOf("""
            role names sql_mode old_mode time_zone lc_\\w+ character_set_connection collation_connection
            default_collation_for_utf8mb4 foreign_key_checks unique_checks check_constraint_checks auto_increment_\\w+
            sql_(safe_updates|big_selects|notes|warnings|buffer_result|quote_show_create|log_off|require_primary_key)
            max_(join_size|heap_table_size|sort_length|length_for_sort_data|seeks_for_key|sp_recursion_depth)
            max_recursive_iterations cte_max_recursion_depth group_concat_max_len div_precision_increment
            default_week_format default_regex_flags block_encryption_mode explicit_defaults_for_timestamp big_tables
            default_(tmp_)?storage_engine low_priority_updates innodb_(strict_mode|table_locks|parallel_read_threads)
            binlog_(format|row_image|row_value_options|rows_query_log_events|annotate_row_events|transaction_compression\\w*)
            optimizer_\\w+ \\w+_buffer_size tmp_\\w*table_size join_(cache_level|buffer_space_limit) use_stat_tables
            eq_range_index_dive_limit range_optimizer_max_mem_size in_predicate_conversion_threshold histogram_\\w+
            internal_tmp_mem_storage_engine windowing_use_high_precision information_schema_stats_expiry query_cache_type
            net_(read|write)_timeout interactive_timeout long_query_time min_examined_row_limit (log_slow|slow_query)_\\w+
            profiling wsrep_(sync_wait|retry_autocommit|trx_fragment_\\w+) rocksdb_bulk_load_size""");

    private HarmlessSettings() {}

    private static Pattern anyOf(String patterns) {
        return Pattern.compile(patterns.replaceAll("\\s+", "|"));
    }

    /** Takes the lower-case name of a variable, or the first keyword of a form such as {@code SET TIME ZONE}. */
    static boolean contains(String name, boolean isPostgres) {
        return (isPostgres ? POSTGRESQL : MYSQL).matcher(name).matches();
    }
}
