using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>
/// The reasons why objects stay behind. An object that names a missing one is listed as a consequence of its cause. This only orders the
/// findings: whether an object arrives is decided by trying it.
/// </summary>
/// <param name="members">The objects of each extension.</param>
internal sealed class Causes(ILookup<string, DumpedName> members)
{
    private readonly List<Finding> _findings = [];
    private readonly Dictionary<DumpedName, int> _ofNames = [];
    private readonly Dictionary<string, int> _ofSchemas = new(StringComparer.Ordinal);
    private readonly List<(DumpedName Table, string Column, int Cause)> _ofColumns = [];

    public IReadOnlyList<Finding> Findings => _findings;

    /// <summary>Reads the objects of the source's extensions.</summary>
    public static async Task<Causes> CreateAsync(DatabaseConnection source)
    {
        var rows = await source.QueryAsync("""
            SELECT extname, identity FROM pg_depend JOIN pg_extension e ON e.oid = refobjid, pg_identify_object(classid, objid, 0)
            WHERE deptype = 'e' AND refclassid = 'pg_extension'::regclass
            """);
        return new(rows.SelectMany(static row => DumpedName.FindAll(row[1]!).Take(1).Select(name => (Extension: row[0]!, Name: name)))
            .ToLookup(static one => one.Extension, static one => one.Name, StringComparer.Ordinal));
    }

    /// <summary>Adds a cause, and returns its number.</summary>
    public int Add(Finding finding)
    {
        _findings.Add(finding);
        return _findings.Count - 1;
    }

    public bool IsLeftOut(int cause) => _findings[cause].Kind == FindingKind.IsLeftOut;

    /// <summary>Lists an object as a consequence, unless it is the cause itself.</summary>
    public void AddConsequence(int cause, string title)
    {
        if (_findings[cause].Subject != title)
        {
            _findings[cause] = _findings[cause] with { Consequences = _findings[cause].Consequences.Add(title) };
        }
    }

    /// <summary>Notes that an object stays behind for a cause.</summary>
    public void AddMissing(int cause, DumpedObject missing)
    {
        AddConsequence(cause, missing.Title);
        if (missing.Kind == "SCHEMA")
        {
            _ofSchemas[missing.Name] = cause;
        }

        foreach (var name in missing.Kind == "EXTENSION" ? members[missing.Name] : [new(missing.Schema, missing.Name.Split('(')[0])])
        {
            _ofNames.TryAdd(name, cause);
        }
    }

    /// <summary>Notes that a table arrives without a column.</summary>
    public void AddMissing(int cause, DumpedObject table, string column) => _ofColumns.Add((new(table.Schema, table.Name), column, cause));

    /// <summary>Returns the cause of a missing object that some SQL names, or null. A choice of the user comes first.</summary>
    public int? FindIn(string sql)
    {
        var names = DumpedName.FindAll(sql).ToList();
        int?[] causes =
        [
            .. names.Where(_ofNames.ContainsKey).Select(name => _ofNames[name]),
            .. names.Where(name => _ofSchemas.ContainsKey(name.Schema)).Select(name => _ofSchemas[name.Schema]),
            .. _ofColumns.Where(one => names.Contains(one.Table) && TableParts.Names(sql, [one.Column])).Select(static one => one.Cause),
        ];
        return causes.OrderByDescending(cause => IsLeftOut(cause!.Value)).FirstOrDefault();
    }
}
