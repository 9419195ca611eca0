using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>The parts that a body of a transaction may have.</summary>
[Flags]
internal enum TransactionParts
{
    /// <summary>Rows to read.</summary>
    Reads = 1,

    /// <summary>Rows to write.</summary>
    Writes = 2,

    /// <summary>The isolation level and the conditions.</summary>
    Terms = 4,

    /// <summary>All parts, for a one-shot transaction.</summary>
    All = Reads | Writes | Terms,
}

/// <summary>
/// Reads a one-shot transaction, or steps of an open one, from JSON. This has two phases: first the names of the tables, then each step
/// according to the columns of its table.
/// </summary>
internal sealed class TransactionReader
{
    private static readonly (string Word, ScanOperator Value)[] s_operators =
    [
        ("=", ScanOperator.Equal), ("!=", ScanOperator.NotEqual), ("<", ScanOperator.Less), ("<=", ScanOperator.LessOrEqual),
        (">", ScanOperator.Greater), (">=", ScanOperator.GreaterOrEqual), ("is null", ScanOperator.IsNull),
        ("is not null", ScanOperator.IsNotNull),
    ];

    private static readonly (string Word, TransactionIsolation Value)[] s_isolations =
        [("serializable", TransactionIsolation.Serializable), ("strict", TransactionIsolation.Strict)];

    private readonly JsonMembers _body;
    private readonly TransactionIsolation _isolation;
    private readonly List<Step> _reads;
    private readonly List<Step> _conditions;
    private readonly List<Step> _writes;

    /// <summary>Reads the names of the tables. <see cref="Error"/> is set if the body is invalid.</summary>
    public TransactionReader(JsonMembers body, TransactionParts parts = TransactionParts.All)
    {
        _body = body;
        _isolation = parts.HasFlag(TransactionParts.Terms) ? ReadIsolation(_body) : TransactionIsolation.Serializable;
        _reads = parts.HasFlag(TransactionParts.Reads) ? Steps("reads") : [];
        _conditions = parts.HasFlag(TransactionParts.Terms) ? Steps("conditions") : [];
        _writes = parts.HasFlag(TransactionParts.Writes) ? Steps("writes") : [];
        Error = _body.Finish();
    }

    /// <summary>An error that can be found without the tables; null if there is none.</summary>
    public GeoError? Error { get; }

    /// <summary>True if the transaction writes.</summary>
    public bool Writes => _writes.Count > 0;

    /// <summary>Reads the options of a new open transaction.</summary>
    public static TransactionBegin Begin(JsonMembers members) => new(
        ReadIsolation(members), members.Flag("readOnly") ?? false, members.Timestamp("asOf"),
        members.Number("idleTimeoutMs", 1, (long)GeoLimits.IdleTimeoutMax.TotalMilliseconds, "bad-idle-timeout") is { } ms
            ? TimeSpan.FromMilliseconds(ms)
            : null);

    /// <summary>Returns each table once, with the path where it is named first.</summary>
    public IEnumerable<(string Table, string Path)> Tables() =>
        _reads.Concat(_conditions).Concat(_writes).DistinctBy(static step => step.Table, StringComparer.Ordinal)
            .Select(static step => (step.Table, step.Members.PathOf("table")));

    /// <summary>Reads the steps with the given tables. Returns null and the first error if a step is invalid.</summary>
    public TransactionRequest? Read(IReadOnlyDictionary<string, TableInfo> tables, out GeoError? error)
    {
        var reads = ReadAll(
            _reads, tables, static (step, table) => new TransactionRead(step.Table, WriteReader.ReadKey(step.Members, table)));
        var conditions = ReadAll(_conditions, tables, ReadCondition);
        var writes = ReadAll(
            _writes, tables, static (step, table) => new TransactionWrite(step.Table, WriteReader.Read(step.Members, table)));
        error = _body.Error;
        return error is null ? new(_isolation, reads, conditions, writes) : null;
    }

    private static TransactionIsolation ReadIsolation(JsonMembers members) =>
        members.Choice("isolation", s_isolations) ?? TransactionIsolation.Serializable;

    private List<Step> Steps(string name)
    {
        var items = _body.Items(name, countMax: GeoLimits.TransactionStepsMax, tooMany: () =>
            new(GeoErrorKind.TooLarge, "too-many-steps", $"A transaction has at most {GeoLimits.TransactionStepsMax} {name}.", name));
        var steps = new List<Step>();
        foreach (var (item, path) in items.TakeWhile(_ => _body.Error is null))
        {
            var members = new JsonMembers(item, path);
            steps.Add(new(members, members.RequiredText("table")));
            _body.Refuse(members.Error);
        }

        return steps;
    }

    private ImmutableArray<T> ReadAll<T>(List<Step> steps, IReadOnlyDictionary<string, TableInfo> tables, Func<Step, TableInfo, T> read)
    {
        var all = ImmutableArray.CreateBuilder<T>(steps.Count);
        foreach (var step in steps.TakeWhile(_ => _body.Error is null))
        {
            all.Add(read(step, tables[step.Table]));
            _body.Refuse(step.Members.Finish());
        }

        return all.DrainToImmutable();
    }

    private static TransactionCondition ReadCondition(Step step, TableInfo table)
    {
        var (members, name) = (step.Members, step.Table);
        var key = WriteReader.ReadKey(members, table);
        var exists = members.Flag("exists");
        var version = members.Text("version");
        var field = members.Has("field");
        var where = members.Text("where");
        if ((exists is null ? 0 : 1) + (version is null ? 0 : 1) + (field ? 1 : 0) + (where is null ? 0 : 1) != 1)
        {
            members.Refuse(Refusal.Wrong(
                members.Path, "one-of-expected",
                $"'{members.Path}' must have exactly one of 'exists', 'version', 'where' and 'field' (with 'op' and 'value')."));
        }

        if (exists is { } there)
        {
            return new TransactionCondition.Existence(name, key, there);
        }

        if (version is not null)
        {
            if (!EntityTags.TryParseVersion(version, out var timestamp))
            {
                members.Refuse("version", "bad-version", $"must be a version from an earlier response, not {DatumText.Quote(version)}.");
            }

            return new TransactionCondition.VersionIs(name, key, timestamp);
        }

        return new TransactionCondition.Field(name, key, where is null ? ReadField(members, table) : ReadWhere(members, where, table));
    }

    private static ScanCondition ReadWhere(JsonMembers members, string text, TableInfo table)
    {
        var path = members.PathOf("where");
        var conditions = ConditionParser.Parse(text, table, path, out var error);
        members.Refuse(error ?? (conditions.IsEmpty
            ? Refusal.Malformed(path, "bad-condition", $"'{path}' is empty.")
            : ConditionParser.CheckAmbiguity(text, table, path)));
        return conditions is [var only] ? only : ScanCondition.Group(ScanOperator.And, conditions);
    }

    private static ScanCondition ReadField(JsonMembers members, TableInfo table)
    {
        var column = WriteReader.ReadColumn(members, "field", table);
        members.Element("op", required: true);
        var comparison = members.Choice("op", s_operators) ?? ScanOperator.Equal;
        var value = column is null || comparison is ScanOperator.IsNull or ScanOperator.IsNotNull
            ? null
            : WriteReader.ReadValue(members, "value", table, column.Name);
        return new(column?.Name ?? "", comparison, value ?? Datum.Null);
    }

    private sealed record Step(JsonMembers Members, string Table);
}
