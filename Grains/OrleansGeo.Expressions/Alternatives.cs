namespace OrleansGeo.Expressions;

/// <summary>Says what to use instead of the features of PostgreSQL that OrleansGeo leaves out by design.</summary>
internal static class Alternatives
{
    private const string TextSearch = "use ILIKE or a regular expression, or fill a search engine from a change feed";

    /// <summary>Returns the error 0A000, with the alternative for the first word of the feature that has one.</summary>
    /// <param name="feature">Keywords of a statement, or a phrase with the name of a built-in object.</param>
    public static SqlException Refusal(string feature, int? offset = null) =>
        feature.ToLowerInvariant().Split(' ').Select(Of).FirstOrDefault(static one => one is not null) is { } instead
            ? new(SqlStates.FeatureNotSupported, $"{feature} is not supported; {instead}", offset)
            : SqlException.Unsupported(feature, offset);

    private static string? Of(string word) => word switch
    {
        "partition" => "every table is split into ranges automatically, and LOCALITY REGIONAL BY ROW divides one by region",
        "inherit" or "inherits" => "copy the columns with LIKE, and combine the tables in a view with UNION ALL",
        "rule" => "use a trigger or a view",
        "materialized" or "refresh" => "use a view, or store the result with CREATE TABLE … AS",
        "policy" or "row" => "filter the rows in the application, or give each tenant a database and a key",
        "role" or "user" or "group" or "owned" or "reassign" => "rights come from keys and tokens, for each database",
        "gin" or "gist" or "spgist" => "use a btree index, which can also have expressions such as (data ->> 'name')",
        "hash" or "brin" => "use a btree index",
        "listen" or "unlisten" or "notify" or "pg_notify" => "read a change feed",
        "extension" => "pg_available_extensions lists those that are built in",
        "point" or "line" or "lseg" or "box" or "path" or "polygon" or "circle" => "store the coordinates in columns of double precision",
        "int4range" or "int8range" or "numrange" or "daterange" or "tsrange" or "tstzrange" => "store the two bounds in columns",
        "virtual" => "add STORED, and the column is computed at each write",
        "enforced" => "leave out the constraint, or let it be enforced",
        "overlaps" or "period" => "store the two bounds in columns, and test them in a trigger",
        "json_object" or "json_array" or "json_objectagg" or "json_arrayagg" =>
            "use json_build_object, json_build_array, json_object_agg or json_agg",
        "json_exists" or "json_query" or "json_value" or "json_table" => "use operators such as -> and ->>, or jsonb_array_elements",
        "search" or "regconfig" => TextSearch,
        _ when word.Contains("tsvector", StringComparison.Ordinal) || word.Contains("tsquery", StringComparison.Ordinal) => TextSearch,
        _ => null,
    };
}
