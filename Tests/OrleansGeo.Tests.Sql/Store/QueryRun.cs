using OrleansGeo.Tests.Sql.Execution;
using OrleansGeo.Tests.Sql.Writing;
using static OrleansGeo.Testing.ResultText;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>
/// The queries of one seed on a store, beside a reference. They run in three stages, between which the tables get their indexes and are
/// split, in either order. A stage begins with reads that may be stale, and ends with reads that may follow a write in their transaction.
/// </summary>
internal sealed class QueryRun
{
    private readonly Prng _random;
    private readonly RandomSchema _schema;
    private readonly RandomQueries _queries;
    private readonly TypedWrites _writes;
    private readonly SimulatedStore _store;
    private readonly TenantParents _parents;
    private readonly Func<string, List<string>> _reference;
    private (string Query, SqlCall? Call) _last;
    private bool _hasDiverged;

    /// <summary>Draws the tables, and creates them on both sides.</summary>
    /// <param name="seed">The seed. It gives other tables and queries for each locality.</param>
    /// <param name="locality">One of the <see cref="TableLocalities"/>.</param>
    /// <param name="connect">Creates the tables in the reference, and returns the function that runs a statement there.</param>
    public QueryRun(ulong seed, string locality, Func<RandomSchema, Func<string, List<string>>> connect)
    {
        _random = new Prng(seed).Fork((ulong)TableLocalities.All.IndexOf(locality));
        _schema = new(_random);
        var typed = new TypedQueries(_random, _schema);
        (_queries, _writes, _reference) = (new(_random, typed), new(_random, typed), connect(_schema));
        _store = new(seed, scansInPieces: _random.Chance(0.3));
        _parents = new(_store, _random);
        Array.ForEach(_schema.Tables, table => Create(table, locality));
    }

    public List<string> Differences { get; } = [];

    public int Queries { get; private set; }

    public int QueriesWithRows { get; private set; }

    public int Writes { get; private set; }

    /// <summary>The statements and splits that have prepared the tables.</summary>
    public string Setup => string.Join('\n', _store.Setup);

    public void Run(int queriesPerStage)
    {
        Action[] changes = [CreateIndexes, Split];
        _random.Shuffle(changes.AsSpan());
        foreach (var (stage, change) in changes.Prepend(() => { }).Index().TakeWhile(_ => !_hasDiverged))
        {
            change();
            _parents.MoveAll();
            _store.Settle();
            _store.Setup.Add($"-- stage {stage}");

            // Most queries run with the indexes.
            var count = stage == 0 ? queriesPerStage / 2 : stage == 1 ? queriesPerStage : queriesPerStage + (queriesPerStage / 2);
            for (var i = 0; i < count && !_hasDiverged; i++)
            {
                var isQuiet = i < count / 2;
                var (query, call) = _last.Call is { HasParameters: true } && _random.Chance(0.2)
                    ? (StoreValues.WithOtherValues(_last.Query, _random), _last.Call) : (_queries.Next(), SqlCall.Draw(_random));
                _last = (query, call);
                Compare($"stage {stage}", query, isQuiet ? call with { Bound = Bound() } : call, !isQuiet && _random.Chance(0.15));
            }
        }
    }

    private void Create(RandomTable table, string locality)
    {
        var position = _random.Pick(_random.Pick([.. table.Keys]).Parts).Column;
        var column = table.Columns[position];
        string[] values = [.. column.Sample.Values.Select(text => column.Type.Format(table.Parse(text, position)))];

        // No region can be computed from JSON.
        var rule = column.Type.Kind == TypeKind.Jsonb ? default((string, string[])?) : (column.Name, values);
        var create = TableLocalities.CreateTable(_random, locality, (table.Name, table.Body), rule);
        _store.Prepare(string.Join("; ", table.CreateIndexes(unique: true).Prepend(create)));
        foreach (var (region, rows) in table.Rows.Chunk((table.Rows.Count / 3) + 1).Index())
        {
            _store.Prepare(table.Insert(rows), node: 1 + (3 * region));
        }

        if (locality == TableLocalities.Following && rule is not null)
        {
            _parents.Follow(table.Name, column.Name);
        }
    }

    private void CreateIndexes() =>
        _store.Prepare(string.Join("; ", _schema.Tables.SelectMany(table => table.CreateIndexes(unique: false))));

    private void Split()
    {
        foreach (var table in _schema.Tables)
        {
            for (var rounds = _random.Chance(0.05) ? 4 : 1 + _random.Below(2); rounds > 0; rounds--)
            {
                _store.Split(table.Name);
            }
        }
    }

    private ReadBound Bound() => _random.Pick(
        ReadBound.Strong, ReadBound.Strong, ReadBound.ExactStaleness(SimulatedStore.Staleness),
        ReadBound.BoundedStaleness(SimulatedStore.Staleness));

    private void Compare(string stage, string query, SqlCall call, bool afterWrite)
    {
        var table = _random.Pick(_schema.Tables);
        var write = afterWrite ? _writes.Next(table) : null;
        var written = write is null ? null : _reference(write);
        var expected = _reference(query);
        (Queries, QueriesWithRows) = (Queries + 1, QueriesWithRows + (expected.Count > 1 ? 1 : 0));

        // PostgreSQL checks unique keys after each row, and the store at the end of the statement.
        if (write is not null && _writes.MayPassKeys && Fails(written!, SqlStates.UniqueViolation))
        {
            var undone = _store.Run(call, "BEGIN", write, "ROLLBACK")[1];
            Check(write, written!, undone, static (wanted, found) => !Fails(found) || WritesAgree(wanted, found));
            written = null;
        }

        if (write is null || written is null)
        {
            Check(query, expected, _store.Run(call, query)[0], QueryResults.Agree);
            return;
        }

        // An error would end the transaction, so then the two are separate requests.
        Writes++;
        var (before, contents) = (Differences.Count, $"SELECT * FROM {table.Name}");
        var actual = Fails(written) || Fails(expected)
            ? [_store.Run(call, write)[0], _store.Run(call, query)[0]]
            : _store.Run(call, write, query);
        Check(write, written, actual[0], WritesAgree);
        Check($"{write}; {query}", expected, actual[1], QueryResults.Agree);
        Check($"{write}; COMMIT; {contents}", _reference(contents), _store.Run(contents), QueryResults.Agree);
        _hasDiverged = Differences.Count > before;

        void Check(string sql, List<string> wanted, List<string> found, Func<List<string>, List<string>, bool> agree) =>
            Differences.AddRange(agree(wanted, found) ? [] : [$"{stage}, {call}: {Difference(sql, wanted, found)}"]);
    }

    // Of several errors, either may be reported. A constant that does not fit fails only when a row reaches it.
    private static bool WritesAgree(List<string> expected, List<string> actual) =>
        !Fails(expected) ? expected.SequenceEqual(actual)
        : Fails(expected, "22") ? Fails(actual, "22") || actual[^1] == "changed 0"
        : Fails(actual, StateOf(expected)) || (Fails(expected, "21", "23505") && Fails(actual, "21", "23505"));
}
