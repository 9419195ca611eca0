using System.Globalization;
using OrleansGeo.Descriptions;
using OrleansGeo.Reports;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The use of the tables of one database.</summary>
/// <param name="Nodes">The reports of the nodes.</param>
/// <param name="IsComplete">False if a node has given none, whose callers may need a table where it is.</param>
internal sealed record Evidence(ImmutableArray<NodeTableUse> Nodes, bool IsComplete)
{
    /// <summary>The longest period of a node.</summary>
    public TimeSpan Period => Nodes.Select(static node => node.Period).DefaultIfEmpty().Max();

    /// <summary>True if it is enough for advice about regions.</summary>
    public bool CoversAllRegions => IsComplete && Nodes.All(static node => node.Period >= PlacementAdvisor.PeriodMin);

    /// <summary>The words for that period.</summary>
    public string InPeriod => $"In the last {AmountText.Age(Period.TotalSeconds)}";
}

/// <summary>Finds the changes of tables that would have made the recent work cheaper. Pure. See docs/adr/0061.</summary>
internal static class Advisor
{
    /// <summary>An index is advised after so many searches without it.</summary>
    public const int SearchesMin = 3;

    /// <summary>It must save so many rows, and nine of ten.</summary>
    public const int SavedRowsMin = 10_000;

    /// <summary>Returns the advice about placement and then that about indexes, each with the largest saving first.</summary>
    /// <param name="database">The database.</param>
    /// <param name="tables">Its tables.</param>
    /// <param name="evidence">Their use.</param>
    /// <param name="mayFollow">False while the version of the cluster does not allow FOLLOWS.</param>
    public static ImmutableArray<TableAdvice> Advise(
        DatabaseSpec database, TableDescriptor[] tables, Evidence evidence, bool mayFollow = true)
    {
        var searches = evidence.Nodes.SelectMany(static node => node.Searches).ToLookup(static one => (one.Table, one.Key));
        var indexes = tables.SelectMany(table => table.Spec.ForeignKeys.Where(key => !IsIndexed(table, key))
            .Select(key => AdviseIndex(table, key, [.. searches[(table.Id, key.Name)]], evidence))).OfType<TableAdvice>()
            .OrderByDescending(static one => one.SavedRowsRead);
        var following = mayFollow ? new FollowingAdvisor(database, tables, evidence).Advise() : [];
        return [.. new PlacementAdvisor(database, tables, evidence).Advise(following), .. indexes];
    }

    /// <summary>Returns the name of a table in a statement that means the same on every search path.</summary>
    public static string NameInStatement(TableDescriptor table) =>
        $"{Identifiers.Quote(QualifiedNames.SchemaOf(table.Spec.Name))}.{Identifiers.Quote(QualifiedNames.LocalOf(table.Spec.Name))}";

    public static string Number(long count) => count.ToString("N0", CultureInfo.InvariantCulture);

    // An index that is being built counts too.
    private static bool IsIndexed(TableDescriptor table, ForeignKeySpec key) =>
        RowLayout.Of(table).Indexes.Where(index => index.HasAllRowsWith([.. key.Columns.Select(table.IndexOf)]))
            .Select(static index => index.Spec.Columns).Append(IndexSpec.ElementsOf(table.Spec.PrimaryKey))
            .Any(elements => !IndexSpec.ElementsOf(key.Columns).Except(elements.Take(key.Columns.Length), StringComparer.Ordinal).Any());

    private static TableAdvice? AdviseIndex(TableDescriptor table, ForeignKeySpec key, ChildSearches[] all, Evidence evidence)
    {
        var (searches, read, children) =
            (all.Sum(static one => one.Searches), all.Sum(static one => one.RowsRead), all.Sum(static one => one.Children));
        if (searches < SearchesMin || read - children < SavedRowsMin || read < 10 * children)
        {
            return null;
        }

        return new(
            AdviceKind.ForeignKeyIndex, [table.Spec.Name],
            $"The foreign key {key.Name} has no index. {evidence.InPeriod}, {Number(searches)} deletions or changes in "
            + $"{key.ReferencedTable} read {Number(read)} rows of {table.Spec.Name} to find {Number(children)}.",
            $"CREATE INDEX ON {NameInStatement(table)} ({string.Join(", ", key.Columns.Select(Identifiers.Quote))})",
            SavedRoundTrips: 0, SavedRowsRead: read - children);
    }
}
