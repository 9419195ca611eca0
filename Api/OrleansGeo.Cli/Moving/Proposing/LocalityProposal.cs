using System.Globalization;

namespace OrleansGeo.Cli.Moving.Proposing;

/// <summary>
/// Proposes a locality for each table. In doubt it is regional, which behaves most like PostgreSQL and stores the rows in fewest places.
/// Pure.
/// </summary>
internal sealed class LocalityProposal
{
    private const string Global = "GLOBAL";
    private const string Regional = "REGIONAL";
    private const string Everywhere = "it is stored in every region";
    private const int GlobalRowsMax = 100_000;
    private const int GlobalReadsPerWriteMin = 100;
    private const int FewChangesMax = 1_000;

    private readonly ImmutableArray<TableShape> _tables;
    private readonly ImmutableArray<string> _regions;
    private readonly TableLinks _links;
    private readonly TenantTree? _tenants;

    // The tables with data of people or tenants, and all that refer to them.
    private readonly HashSet<string> _personal;

    /// <summary>Finds the tenants and the personal data of a schema.</summary>
    /// <param name="tables">The tables that would arrive.</param>
    /// <param name="regions">The regions of the target, the primary one first.</param>
    public LocalityProposal(ImmutableArray<TableShape> tables, ImmutableArray<string> regions)
    {
        (_tables, _regions, _links) = (tables, regions, new(tables));
        _tenants = regions.Length > 1 ? TenantTree.Find(tables, _links) : null;
        var roots = tables.RemoveAll(table => !NameHints.IsPersonal(table) && table.Name != _tenants?.Root.Name);
        var referring = _links.Below(roots, static _ => true).Select(static link => link.Child);
        _personal = roots.Concat(referring).Select(static table => table.Name).ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Returns the lines of a <see cref="LocalityFile"/>.</summary>
    public ImmutableArray<string> ToLines()
    {
        var width = _tables.Select(static table => table.Name.Length).DefaultIfEmpty().Max();
        return
        [
            $"-- The locality of each table. The regions are {string.Join(", ", _regions)}; the first is the primary one.",
            "--   REGIONAL [IN \"region\"]       all rows are at home in one region, by default the primary one",
            "--   GLOBAL                       the rows are stored in every region and read without a round trip; writes are slower",
            "--   REGIONAL BY ROW              a new row is at home where it is inserted; the moved ones in the region of the called node",
            "--   REGIONAL BY ROW AS column    a text column has the name of the region of each row",
            $"--   REGIONAL BY ROW AS CASE WHEN country IN ('DE', 'FR') THEN '{_regions[^1]}' ELSE '{_regions[0]}' END",
            "--   REGIONAL BY ROW FOLLOWS parent (columns)    each row is in the region of its parent, and moves with it",
            .. from table in _tables
               let choice = Choose(table)
               select $"{table.Name.PadRight(width)}  {choice.Locality,-15}  -- {choice.Reason}",
        ];
    }

    /// <summary>Returns the sentences that a user must read even without opening the file.</summary>
    public IEnumerable<string> Summarize()
    {
        if (_tenants is { Root: var root })
        {
            yield return $"The tenants seem to be in {root.Name}. "
                + (RegionColumnOf(root) is { } column ? $"Its column {column} chooses" : "Add AS CASE to its line to choose")
                + " the region of each tenant, with all rows that follow it.";
        }

        if (_tables.Where(table => Choose(table).Locality == Global).Select(static table => table.Name).ToList() is [_, ..] global)
        {
            yield return "A global table is stored in every region, also with restricted placement. "
                + $"Make sure that these have no personal data: {string.Join(", ", global)}.";
        }
    }

    /// <summary>Chooses the locality of one of the tables.</summary>
    public (string Locality, string Reason) Choose(TableShape table)
    {
        if (_regions.Length == 1)
        {
            return (Regional, "the database has one region");
        }

        if (_tenants?.Root.Name == table.Name)
        {
            return RegionColumnOf(table) is { } column
                ? ($"{LocalityLine.ByRule}{column}", "the tenants; the values of that column are names of regions")
                : (LocalityLine.ByRow, $"the tenants; to place them, add AS CASE over {NameHints.FindPlace(table) ?? "a column"}");
        }

        return _tenants?.Parents.GetValueOrDefault(table.Name) is { } link ? OfFollower(link) : OfOther(table);
    }

    // The primary key of a parent cannot contain its region column.
    private static string? RegionColumnOf(TableShape root) =>
        root.Use.RegionColumn is { } column && !root.PrimaryKey.Contains(column, StringComparer.Ordinal) ? column : null;

    private static (string Locality, string Reason) OfFollower(TableLink link)
    {
        var (child, parent, columns) = (link.Child, link.Parent, string.Join(", ", link.Columns));
        string?[] notes =
        [
            link.Key is null ? "by the name of the column, which has no foreign key" : "by its foreign key",
            link.IsNullable ? "a row with a null stays where it is inserted" : null,
            child.HasIndexOn(link.Columns) ? null : $"add an index on ({columns}), or each move of a parent reads the whole table",
        ];
        var name = parent.Schema == child.Schema ? parent.Table : parent.Name;
        return ($"{LocalityLine.ByRow} FOLLOWS {name} ({columns})", string.Join("; ", notes.OfType<string>()));
    }

    private static bool IsMostlyRead(TableUse use) => use.Reads >= GlobalReadsPerWriteMin * (use.Changes + 1);

    private (string Locality, string Reason) OfOther(TableShape table) => table.Use switch
    {
        { RegionColumn: { } column } => ($"{LocalityLine.ByRule}{column}", "its values are names of regions"),
        _ when FindReasonForGlobal(table) is { } reason => (Global, $"{reason}; {Everywhere}"),
        _ when _links.From(table).FirstOrDefault(link => IsOfTenants(link.Parent)) is { } link =>
            (Regional, $"it refers to {link.Parent.Name}, but that link is optional or FOLLOWS cannot use it"),
        _ when NameHints.FindPlace(table) is { } column =>
            (Regional, $"to keep its rows near their users, write REGIONAL BY ROW AS CASE over {column}"),
        { HasUuidKey: true } => (LocalityLine.ByRow, "its only unique key is a UUID, so its rows need no common order or counter"),
        _ when _personal.Contains(table.Name) => (Regional, "it may have personal data, which GLOBAL would store in every region"),
        _ when IsUsedByTenants(table) => (Regional, "rows of tenants refer to it; if it is small and has no data of theirs, write GLOBAL"),
        { Reads: 0 } => (Regional, "the statistics show no reads"),
        _ => (Regional, "it is too large or too rarely read to be global, and has no column for places"),
    };

    // A table that tenants refer to may have their data, as one of files has. Its statistics do not show that, so only its name counts.
    private string? FindReasonForGlobal(TableShape table)
    {
        var use = table.Use;
        if (_personal.Contains(table.Name) || use.Rows > GlobalRowsMax)
        {
            return null;
        }

        var isStable = _tenants is not null && (use.Changes <= FewChangesMax || IsMostlyRead(use));
        return isStable && NameHints.IsOfMigrations(table) ? "the application reads its migrations in every region"
            : IsUsedByTenants(table) ? (isStable && NameHints.IsOfReferenceData(table) ? "reference data that all tenants share" : null)
            : use.Rows > 0 && IsMostlyRead(use) && use.Reads >= use.Rows * 10
                ? string.Create(CultureInfo.InvariantCulture, $"{use.Rows:N0} rows, {use.Reads:N0} reads, {use.Changes:N0} changes")
            : null;
    }

    private bool IsOfTenants(TableShape table) =>
        _tenants is { } tree && (tree.Root.Name == table.Name || tree.Parents.ContainsKey(table.Name));

    private bool IsUsedByTenants(TableShape table) => _links.To(table).Any(link => IsOfTenants(link.Child));
}
