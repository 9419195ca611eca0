using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// An index stores the bodies of the functions that it calls, so they cannot change while it exists. They can while its table is dropped or
/// only in a backup. The index would then enforce and find other values than a query computes.
/// </summary>
internal static class IndexedFunctions
{
    /// <summary>Test builds only: an index comes back with the former body of its function.</summary>
    public const string BugKeepsOldBodies = "undo.index-keeps-old-body";

    /// <summary>Returns the indexes of a table with a function that was changed or dropped between two states of the catalog.</summary>
    /// <param name="table">The table.</param>
    /// <param name="then">Returns the record that had an identity when the index existed, or null.</param>
    /// <param name="now">Returns the record that would take its place, or null.</param>
    public static IndexSpec[] FindOutdated(TableSpec table, Func<long, TableDescriptor?> then, Func<long, TableDescriptor?> now) =>
    [
        .. table.Indexes.Where(index => !PlantedBug.Is(BugKeepsOldBodies)
            && index.Functions.Any(use => TextOf(use, now) is not { } text || text != TextOf(use, then))),
    ];

    /// <summary>Returns a hash of the functions in use that the indexes of some tables call; null if they call none.</summary>
    public static string? HashOf(IEnumerable<TableDescriptor> tables, ObjectGraph objects)
    {
        var texts = tables.SelectMany(static table => table.Spec.Indexes).SelectMany(static index => index.Functions)
            .Select(use => TextOf(use, objects.FindRecord)).OfType<string>().ToList();
        return texts.Count == 0 ? null : Convert.ToHexStringLower(RequestIds.Hash(string.Join('\0', texts)).AsSpan());
    }

    /// <summary>Returns the error for a table that would come back with an outdated index.</summary>
    public static GeoError Refusal(TableSpec table, IndexSpec index) => DefinitionErrors.Of(
        SqlStates.WrongObjectState, "function-changed",
        $"the index {index.Name} of {DroppedTables.PlainName(table.Name)} calls a function that was changed or dropped since; "
        + "undo that change or undrop the function first, or get the rows with a copy or with a restore under another name", "table");

    private static string? TextOf(ObjectUse use, Func<long, TableDescriptor?> find) =>
        find(use.Record)?.Spec.Routines.FirstOrDefault(routine => routine.Id == use.Part)?.Text;
}
