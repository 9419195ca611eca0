using System.Text.Json;

namespace OrleansGeo.Api.Views;

/// <summary>Statements, separated by semicolons, and the values of <c>$1</c>, <c>$2</c> and so on.</summary>
internal sealed record SqlBody(string Sql, ImmutableArray<JsonElement>? Parameters = null)
{
    /// <summary>The name under which the lists of sessions show the running request, so that it can be found and cancelled.</summary>
    public string? Application { get; init; }
}

/// <summary>The result of each statement.</summary>
internal sealed record SqlView(ImmutableArray<SqlResultView> Results);

/// <summary>The result of one statement.</summary>
/// <param name="Command">The command as PostgreSQL names it, such as <c>SELECT</c> or <c>CREATE TABLE</c>.</param>
/// <param name="Columns">The columns; none if the statement returns no rows.</param>
/// <param name="Rows">The rows, each with a value for each column.</param>
/// <param name="RowCount">The number of rows that the statement returned or changed; missing for other commands.</param>
/// <param name="Notices">Remarks, such as that a table to drop did not exist; missing if there are none.</param>
internal sealed record SqlResultView(
    string Command, ImmutableArray<SqlColumnView> Columns, ImmutableArray<ImmutableArray<JsonElement>> Rows, long? RowCount = null,
    ImmutableArray<string>? Notices = null);

/// <summary>A column of a result, with the name of its type in PostgreSQL.</summary>
internal sealed record SqlColumnView(string Name, string Type);
