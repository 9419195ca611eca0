namespace OrleansGeo.Expressions;

/// <summary>Functions and operators of PostgreSQL. One that the catalog lacks is not supported, rather than unknown.</summary>
internal static class PostgresNames
{
    private const string Names = """
        abbrev aclcontains acldefault aclinsert aclremove acosd acosh age amvalidate area array_agg array_append array_dims array_fill
        array_length array_lower array_ndims array_position array_positions array_prepend array_remove array_replace array_to_json
        array_to_string array_to_tsvector array_upper asind asinh atan2d atand atanh bit_and bit_count bit_or bit_xor bound_box box
        broadcast cardinality cash_words center cidr circle clock_timestamp col_description convert convert_from convert_to corr cosd
        cosh cot cotd covar_pop covar_samp cume_dist current_database current_query current_schema current_schemas current_setting
        current_user currtid2 currval date_bin date_part date_trunc datemultirange daterange diagonal diameter enum_first enum_last
        enum_range extract factorial family first_value follower_read_timestamp format format_type gcd generate_series
        generate_subscripts get_bit get_byte get_current_ts_config getdatabaseencoding grouping height host hostmask int4multirange
        int4range int8multirange int8range is_normalized isclosed isempty isfinite ishorizontal isopen isparallel isperp isvertical
        json_agg json_array_elements json_array_elements_text json_array_length json_build_array json_build_object json_each
        json_each_text json_extract_path json_extract_path_text json_object json_object_agg json_object_keys json_populate_record
        json_populate_recordset json_strip_nulls json_to_record json_to_recordset json_to_tsvector json_typeof jsonb_agg
        jsonb_array_elements jsonb_array_elements_text jsonb_array_length jsonb_build_array jsonb_build_object jsonb_each jsonb_each_text
        jsonb_extract_path jsonb_extract_path_text jsonb_insert jsonb_object jsonb_object_agg jsonb_object_keys jsonb_path_exists
        jsonb_path_exists_tz jsonb_path_match jsonb_path_match_tz jsonb_path_query jsonb_path_query_array jsonb_path_query_array_tz
        jsonb_path_query_first jsonb_path_query_first_tz jsonb_path_query_tz jsonb_populate_record jsonb_populate_recordset jsonb_pretty
        jsonb_set jsonb_set_lax jsonb_strip_nulls jsonb_to_record jsonb_to_recordset jsonb_to_tsvector jsonb_typeof justify_days
        justify_hours justify_interval last_value lastval lcm like line loread lower_inc lower_inf lowrite lseg macaddr8_set7bit
        make_date make_interval make_time make_timestamp make_timestamptz makeaclitem masklen min_scale mode money multirange mxid_age
        name nameconcatoid netmask network nextval normalize notlike now npoints nth_value ntile nummultirange numnode numrange
        obj_description oid oidvectortypes overlaps parse_ident path pclose percent_rank percentile_cont percentile_disc phraseto_tsquery
        plainto_tsquery point polygon popen querytree quote_ident quote_literal quote_nullable radius range_agg range_intersect_agg
        range_merge regexp_count regexp_instr regexp_matches regexp_split_to_array regexp_split_to_table regexp_substr
        row_security_active row_to_json session_user set_bit set_byte set_config set_masklen setseed setval setweight sha224 sha384
        sha512 shobj_description similar_escape similar_to_escape sind sinh slope statement_timestamp stddev stddev_pop stddev_samp
        string_to_array string_to_table strip tand tanh textlen timeofday timezone to_ascii to_char to_date to_json to_jsonb to_number
        to_regclass to_regnamespace to_regproc to_regrole to_regtype to_timestamp to_tsquery to_tsvector transaction_timestamp trim_array
        tsmultirange tsquery_phrase tsrange tstzmultirange tstzrange unique_key_recheck unistr unnest upper_inc upper_inf var_pop
        var_samp variance version websearch_to_tsquery width width_bucket with_max_staleness xml xml_is_well_formed
        xml_is_well_formed_content xml_is_well_formed_document xmlagg xmlcomment xmlexists xmlvalidate xpath xpath_exists !! ## #- &< &>
        -|- <-> <<= >>= ?& ?| @? @@ @@@ ~<=~ ~<~ ~= ~>=~ ~>~
        """;

    private static readonly HashSet<string> s_names = [.. Names.Split([' ', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries)];
    private static readonly string[] s_prefixes = ["pg_", "has_", "inet_", "lo_", "regr_", "ts_", "txid_"];

    public static bool Contains(string name) =>
        s_names.Contains(name) || Array.Exists(s_prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
