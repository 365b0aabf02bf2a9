package dev.freno.change.catalog;

import dev.freno.change.catalog.Routine.Behavior;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The built-in functions of MySQL and MariaDB whose behavior freno relies on. These servers have no catalog that
 * describes built-in functions, so any name that is missing here counts as unknown.
 */
final class MySqlBuiltIns {
    /** Keywords and types that can precede a parenthesis without being a function. */
    private static final Set<String> SYNTAX = split("""
            against all and any array as between bigint binary bit blob by case char character check columns cube dec
            decimal default distinct distinctrow div do double else elseif enum escape except exists float for from
            group having in index int integer intersect interval into is join key lateral like limit mediumint nchar
            not numeric nvarchar on or over partition real regexp return rlike rollup row select set smallint some
            straight_join text then tinyint to union until using value values varbinary varchar when where while xor
            leading trailing both separator datetime""");

    private static final Set<String> ROW_ONLY = split("""
            abs acos add_months adddate addtime aes_decrypt aes_encrypt ascii asin atan atan2 bin bin_to_uuid bit_count
            bit_length cast ceil ceiling char_length character_length charset chr coalesce coercibility collation
            column_add column_check column_create column_delete column_exists column_get column_json column_list
            compress concat concat_ws conv convert convert_tz cos cot crc32 crc32c curdate current_date current_role
            current_time current_timestamp current_user curtime database date date_add date_format date_sub datediff
            day dayname dayofmonth dayofweek dayofyear decode decode_oracle degrees elt encode exp export_set extract
            extractvalue field find_in_set floor format format_bytes format_pico_time from_base64 from_days
            from_unixtime get_format greatest grouping hex hour if ifnull inet6_aton inet6_ntoa inet_aton inet_ntoa
            insert instr is_ipv4 is_ipv4_compat is_ipv4_mapped is_ipv6 is_uuid isnull json_array json_array_append
            json_array_insert json_array_intersect json_compact json_contains json_contains_path json_depth
            json_detailed json_equals json_exists json_extract json_insert json_keys json_length json_loose json_merge
            json_merge_patch json_merge_preserve json_normalize json_object json_object_filter_keys
            json_object_to_array json_overlaps json_pretty json_query json_quote json_remove json_replace
            json_schema_valid json_schema_validation_report json_search json_set json_storage_size json_table json_type
            json_unquote json_valid json_value last_day lcase least left length lengthb ln localtime localtimestamp
            locate log log10 log2 lower lpad ltrim make_set makedate maketime md5 microsecond mid minute mod month
            monthname name_const natural_sort_key now nullif nvl nvl2 oct octet_length of ord password period_add
            period_diff pi position pow power quarter quote radians regexp_instr regexp_like regexp_replace
            regexp_substr repeat replace reverse right round rpad rtrim schema sec_to_time second session_user sformat
            sha sha1 sha2 sign sin soundex space sqrt str_to_date strcmp subdate substr substring substring_index
            subtime system_user tan time time_format time_to_sec timediff timestamp timestampadd timestampdiff
            to_base64 to_char to_days to_seconds trim truncate ucase uncompress uncompressed_length unhex
            unix_timestamp updatexml upper user utc_date utc_time utc_timestamp uuid_to_bin version week weekday
            weekofyear weight_string year yearweek
            point linestring polygon multipoint multilinestring multipolygon geometrycollection geomcollection
            geomfromtext geomfromwkb pointfromtext astext asbinary mbrcontains mbrcoveredby mbrcovers mbrdisjoint
            mbrequals mbrintersects mbroverlaps mbrtouches mbrwithin st_area st_asbinary st_asgeojson st_astext
            st_aswkb st_aswkt st_buffer st_centroid st_contains st_convexhull st_crosses st_difference st_dimension
            st_disjoint st_distance st_distance_sphere st_endpoint st_envelope st_equals st_geohash st_geometryfromtext
            st_geometrytype st_geomfromgeojson st_geomfromtext st_geomfromwkb st_intersection st_intersects st_isclosed
            st_isempty st_issimple st_isvalid st_latitude st_length st_linefromtext st_longitude st_makeenvelope
            st_numpoints st_overlaps st_pointfromgeohash st_pointfromtext st_pointn st_polyfromtext st_polygonfromtext
            st_simplify st_srid st_startpoint st_swapxy st_touches st_transform st_union st_within st_x st_y""");

    private static final Set<String> AGGREGATES = split("""
            any_value avg bit_and bit_or bit_xor count cume_dist dense_rank first_value group_concat json_arrayagg
            json_objectagg lag last_value lead max median min nth_value ntile percent_rank percentile_cont
            percentile_disc rank row_number st_collect std stddev stddev_pop stddev_samp sum var_pop var_samp
            variance""");

    private static final Map<String, Behavior> OTHERS = new HashMap<>();

    static {
        split("sysdate sleep").forEach(name -> OTHERS.put(name, Behavior.CLOCK));
        split("rand random_bytes uuid uuid_short uuid_v4 uuid_v7 sys_guid encrypt")
                .forEach(name -> OTHERS.put(name, Behavior.RANDOM));
        split("nextval lastval setval rownum last_insert_id row_count found_rows")
                .forEach(name -> OTHERS.put(name, Behavior.CALL_ORDER));
        split("connection_id get_lock release_lock is_free_lock is_used_lock")
                .forEach(name -> OTHERS.put(name, Behavior.UNKNOWN_RESULT));
    }

    private MySqlBuiltIns() {}

    private static Set<String> split(String names) {
        return Set.of(names.split("\\s+", -1));
    }

    static boolean isSyntax(String name) {
        return SYNTAX.contains(name);
    }

    /** Returns the built-in function with this lower-case name; null if the name is on none of the lists. */
    static @Nullable Routine find(String name) {
        if (AGGREGATES.contains(name)) {
            return new Routine(name, "", Routine.Kind.AGGREGATE, Behavior.ROW_ONLY, null);
        }
        Behavior behavior = ROW_ONLY.contains(name) ? Behavior.ROW_ONLY : OTHERS.get(name);
        return behavior == null ? null : Routine.withoutSource(name, behavior);
    }
}
