using System.Text.Json;

namespace OrleansGeo.Api.Views;

/// <summary>
/// The change of a column: exactly one of a new name, a wider type, a declared type of SQL, whether it is nullable, its default as a value
/// or as an expression, and its sequence. A default or sequence of null removes it.
/// </summary>
internal sealed record ColumnChangeBody(
    string? Name = null, string? Type = null, string? SqlType = null, bool? Nullable = null, JsonElement? Default = null,
    string? DefaultExpression = null, SequenceBody? Sequence = null);

/// <summary>The new name of a table.</summary>
internal sealed record RenameBody(string Name);
