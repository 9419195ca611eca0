namespace OrleansGeo.Cli.Moving.Proposing;

/// <summary>Columns of one table that name a row of another table.</summary>
/// <param name="Child">The table with the columns.</param>
/// <param name="Parent">The other table.</param>
/// <param name="Columns">The columns, in the order of the parent's primary key. Empty if <c>FOLLOWS</c> cannot use them.</param>
/// <param name="Key">The foreign key; null if only the name of a column shows the link.</param>
internal sealed record TableLink(TableShape Child, TableShape Parent, ImmutableArray<string> Columns, ForeignKeyShape? Key)
{
    public bool IsNullable { get; } = Columns.Any(column => Child.ColumnOf(column)!.IsNullable);

    /// <summary>True if the primary key of the child begins with one of the columns.</summary>
    public bool LeadsKey => Child.PrimaryKey is [var first, ..] && Columns.Contains(first, StringComparer.Ordinal);

    /// <summary>True if the schema shows that the child's rows belong to their parents: they are deleted or numbered with them.</summary>
    public bool IsOwning => !IsNullable && (Key is { Cascades: true } || Child.HasIndexOn(Columns, mustBeUnique: true));

    /// <summary>
    /// True if the child may follow the parent. An optional link to a person, such as <c>updated_by</c>, does not say whose row it is.
    /// </summary>
    public bool CanFollow { get; } = !Columns.IsEmpty
        && (Key is { Cascades: true } || !NameHints.IsOfPeople(Parent) || !Columns.Any(column => Child.ColumnOf(column)!.IsNullable));
}

/// <summary>The links between tables: their foreign keys, and columns such as <c>tenant_id</c> that have none. Pure.</summary>
internal sealed class TableLinks
{
    private readonly ILookup<string, TableLink> _byChild;
    private readonly ILookup<string, TableLink> _byParent;

    public TableLinks(ImmutableArray<TableShape> tables)
    {
        var byName = tables.ToDictionary(static table => table.Name, StringComparer.Ordinal);
        List<TableLink> declared =
        [
            .. from child in tables
               from key in child.ForeignKeys
               where byName.ContainsKey(key.Parent)
               select LinkOf(child, byName[key.Parent], key.Columns, key.Referenced, key),
        ];
        var links = declared.Concat(FindImplied(tables, declared)).Where(static link => link.Child.Name != link.Parent.Name).ToList();
        _byChild = links.ToLookup(static link => link.Child.Name, StringComparer.Ordinal);
        _byParent = links.ToLookup(static link => link.Parent.Name, StringComparer.Ordinal);
    }

    /// <summary>Returns the links of a table to other tables.</summary>
    public IEnumerable<TableLink> From(TableShape child) => _byChild[child.Name];

    /// <summary>Returns the links of other tables to a table.</summary>
    public IEnumerable<TableLink> To(TableShape parent) => _byParent[parent.Name];

    /// <summary>Returns the first link of each other table that leads to one of some tables, the nearest first.</summary>
    public List<TableLink> Below(IReadOnlyCollection<TableShape> roots, Func<TableLink, bool> isUsed)
    {
        var seen = roots.Select(static root => root.Name).ToHashSet(StringComparer.Ordinal);
        var (found, waiting) = (new List<TableLink>(), new Queue<TableShape>(roots));
        while (waiting.TryDequeue(out var parent))
        {
            foreach (var link in To(parent).Where(link => isUsed(link) && seen.Add(link.Child.Name)))
            {
                found.Add(link);
                waiting.Enqueue(link.Child);
            }
        }

        return found;
    }

    // FOLLOWS needs the parent's primary key, in its order, and in columns that the target can compare.
    private static TableLink LinkOf(
        TableShape child, TableShape parent, ImmutableArray<string> columns, ImmutableArray<string> referenced, ForeignKeyShape? key)
    {
        var pairs = columns.Zip(referenced).OrderBy(pair => parent.PrimaryKey.IndexOf(pair.Second, StringComparer.Ordinal)).ToList();
        var fits = pairs.Select(static pair => pair.Second).SequenceEqual(parent.PrimaryKey, StringComparer.Ordinal)
            && columns.Distinct(StringComparer.Ordinal).Count() == columns.Length
            && pairs.TrueForAll(pair => child.ColumnOf(pair.First)?.Kind is { } kind && kind == parent.ColumnOf(pair.Second)?.Kind);
        return new(child, parent, fits ? [.. pairs.Select(static pair => pair.First)] : [], key);
    }

    // A column names the table to which foreign keys of that column name refer, or else the table that has its name.
    private static IEnumerable<TableLink> FindImplied(ImmutableArray<TableShape> tables, List<TableLink> declared)
    {
        var byUse = declared.Where(static link => link.Columns is [var only] && NameHints.WordsOf(only) != "parent id")
            .ToLookup(static link => NameHints.WordsOf(link.Columns[0]), static link => link.Parent, StringComparer.Ordinal);
        var byName = tables.Where(static table => table.PrimaryKey is [_])
            .ToLookup(static table => $"{NameHints.WordsOf(table.Table)} id", StringComparer.Ordinal);
        return from child in tables
               from column in child.Columns
               where !child.ForeignKeys.Any(key => key.Columns is [var only] && only == column.Name)
               let words = NameHints.WordsOf(column.Name)
               where words.EndsWith(" id", StringComparison.Ordinal) && !IsPolymorphic(child, words)
               let named = (byName.Contains(words) ? byName : byUse)[words].DistinctBy(static table => table.Name).ToList()
               let parents = named.Count > 1 ? named.FindAll(table => table.Schema == child.Schema) : named
               where parents.Count == 1
               select LinkOf(child, parents[0], [column.Name], parents[0].PrimaryKey, key: null);
    }

    // Beside owner_type, the column owner_id names rows of several tables.
    private static bool IsPolymorphic(TableShape table, string words) =>
        table.Columns.Any(other => NameHints.WordsOf(other.Name) == $"{words[..^2]}type");
}
