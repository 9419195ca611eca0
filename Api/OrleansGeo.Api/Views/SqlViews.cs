using System.Text.Json;

namespace OrleansGeo.Api.Views;

/// <summary>Statements, separated by semicolons, and the values of <c>$1</c>, <c>$2</c> and so on.</summary>
internal sealed record SqlBody(string Sql, ImmutableArray<JsonElement>? Parameters = null);

/// <summary>The result of each statement.</summary>
internal sealed record SqlView(ImmutableArray<SqlResultView> Results);

/// <summary>The result of one statement. Each row has a value for each column.</summary>
internal sealed record SqlResultView(ImmutableArray<SqlColumnView> Columns, ImmutableArray<ImmutableArray<JsonElement>> Rows);

/// <summary>A column of a result, with the name of its type in PostgreSQL.</summary>
internal sealed record SqlColumnView(string Name, string Type);
