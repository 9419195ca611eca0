namespace OrleansGeo.Sql.Procedures;

/// <summary>An error that code has raised, or that it can handle.</summary>
internal sealed class CodeException(string state, string message) : Exception(message)
{
    /// <summary>The further fields of an error, as the options of RAISE name them.</summary>
    public static ImmutableArray<string> FieldNames { get; } = ["detail", "hint", "column", "constraint", "datatype", "table", "schema"];

    public string State => state;

    public ImmutableSortedDictionary<string, string> Fields { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The error of the host for which it stands; null if the code has raised it.</summary>
    public Exception? Cause { get; init; }

    /// <summary>
    /// Returns null for an exception that no handler gets. PostgreSQL would not have failed with a refusal or a limit of OrleansGeo, so a
    /// handler for OTHERS must not hide it.
    /// </summary>
    public static CodeException? Of(Exception failure)
    {
        var error = failure is SqlException own ? new(own.State, own.Message) { Cause = own } : failure as CodeException;
        return error is { Cause: not null, State: SqlStates.FeatureNotSupported or ['5', '3' or '4', ..] } ? null : error;
    }

    public static bool HasItem(string item) => item is "returned_sqlstate" or "message_text" || FieldOf(item) is not null;

    /// <summary>Returns an item of GET STACKED DIAGNOSTICS.</summary>
    public string Item(string item) => item switch
    {
        "returned_sqlstate" => state,
        "message_text" => Message,
        _ => Fields.GetValueOrDefault(FieldOf(item)!, ""),
    };

    private static string? FieldOf(string item) => item switch
    {
        "pg_exception_detail" => "detail",
        "pg_exception_hint" => "hint",
        "pg_datatype_name" => "datatype",
        "column_name" or "constraint_name" or "table_name" or "schema_name" => item[..^"_name".Length],
        _ => null,
    };
}
