namespace OrleansGeo.Tables;

/// <summary>A setting of an existing database or table that is not as the program asked. The existing setting stays.</summary>
/// <param name="Database">The database.</param>
/// <param name="Table">The table; null for a setting of the database.</param>
/// <param name="Setting">The name of the setting in REST, such as <c>locality</c>.</param>
/// <param name="Wanted">The value that the program gave.</param>
/// <param name="Actual">The value in the cluster.</param>
public sealed record GeoMismatch(string Database, string? Table, string Setting, string Wanted, string Actual)
{
    /// <summary>Describes the mismatch for a log.</summary>
    public override string ToString() =>
        $"The {(Table is null ? $"database {Database}" : $"table {Database}.{Table}")} exists with {Setting} '{Actual}', but the program "
        + $"asks for '{Wanted}'. Nothing was changed. Change the program, or call "
        + $"{(Table is null ? nameof(GeoPlacement.ChangeAsync) : nameof(GeoPlacement.MoveTableAsync))}.";
}
