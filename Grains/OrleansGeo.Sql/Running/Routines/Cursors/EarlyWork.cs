using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The work that the query of a cursor has done for each row, besides computing it. PostgreSQL does that work only when the code reaches
/// the row. So messages wait until then, and code that could notice other work is refused. Pure.
/// </summary>
internal sealed class EarlyWork(CodeState state)
{
    private const long Never = long.MaxValue;

    // The index of the last row with each kind of work. The end of the rows counts as one more.
    private readonly Dictionary<(Kind Kind, long Table), long> _lastRows = [];
    private readonly Queue<(long Row, string Text, List<string> List)> _messages = [];
    private readonly (List<string> List, int Earlier)[] _lists =
        [(state.Notices, state.Notices.Count), (state.Warnings, state.Warnings.Count)];

    // The row that the query is computing; null after its end.
    private long? _row = 0;

    private enum Kind
    {
        Read,
        Write,
        Sequence,
        Lock,
    }

    /// <summary>The number of rows that PostgreSQL would have computed by now.</summary>
    public long Reached { get; private set; }

    /// <summary>Forgets an earlier run of the query.</summary>
    public void Restart()
    {
        HoldMessages();
        _messages.Clear();
        _lastRows.Clear();
        _row = 0;
    }

    public void EndRow()
    {
        HoldMessages();
        _row++;
    }

    /// <summary>Ends the query. Its own calls of nextval run for many rows at once, so they count for the last.</summary>
    /// <param name="plan">Its plan.</param>
    /// <param name="hasFailed">True if it has lost its writes and locks. Only its error may then end the cursor.</param>
    public void End(PartPlan plan, bool hasFailed)
    {
        HoldMessages();
        var writes = !plan.Queries[0].WrittenTables.IsEmpty;
        foreach (var work in WorkOf(plan, withReads: false).Where(work => work.Kind == Kind.Write ? writes : plan.ChangesSequences))
        {
            _lastRows[work] = Math.Max(_lastRows.GetValueOrDefault(work), _row!.Value - 1);
        }

        var lost = _lastRows.Keys.Where(static work => work.Kind == Kind.Write).Concat(plan.LocksRows ? [(Kind.Lock, 0)] : []);
        foreach (var work in hasFailed ? lost.ToList() : [])
        {
            _lastRows[work] = Never;
        }

        _row = null;
    }

    /// <summary>Notes a call of a function for advisory locks, if the query has made it.</summary>
    public void NoteLock() => Note([(Kind.Lock, 0)]);

    /// <summary>Notes a statement of a function that the query calls. After the query, it refuses one that meets work ahead.</summary>
    /// <param name="plan">The plan of the statement.</param>
    /// <param name="isVolatile">False if it sees the rows from before the query.</param>
    public void Admit(PartPlan plan, bool isVolatile)
    {
        if (_row is not null)
        {
            Note(WorkOf(plan, isVolatile));
        }
        else if (_lastRows.Count > 0 && WorkOf(plan, withReads: true).Any(MeetsWorkAhead))
        {
            throw Refusal("a statement that uses a table or sequence which the later rows of a FOR or cursor use through a function");
        }
    }

    /// <summary>Passes on the messages of some first rows.</summary>
    public void Reach(long rows)
    {
        Reached = Math.Max(Reached, rows);
        while (_messages.TryPeek(out var message) && message.Row < Reached)
        {
            message.List.Add(_messages.Dequeue().Text);
        }
    }

    /// <inheritdoc cref="ICodeCursor.RequireNoEffectsAhead"/>
    public void RequireNoEffectsAhead()
    {
        if (_lastRows.Keys.Any(work => work.Kind != Kind.Read && IsAhead(work)))
        {
            throw Refusal("an early end of a FOR or cursor whose later rows write, take values of a sequence or take advisory locks");
        }
    }

    private static SqlException Refusal(string what) => new(
        SqlStates.FeatureNotSupported,
        $"{what} is not supported; make those calls in the loop, or declare the function STABLE if it only reads earlier rows");

    private static IEnumerable<(Kind Kind, long Table)> WorkOf(PartPlan plan, bool withReads) =>
    [
        .. plan.UsedTables.Written.Select(static table => (Kind.Write, table)),
        .. withReads ? plan.UsedTables.Read.Select(static table => (Kind.Read, table)) : [],
        .. plan.Queries[0].SequenceTables.Select(static table => (Kind.Sequence, StoreCatalog.InfoOf(table).Id)),
    ];

    private bool IsAhead((Kind Kind, long Table) work) => _lastRows.GetValueOrDefault(work, -1) >= Reached;

    private bool MeetsWorkAhead((Kind Kind, long Table) work) => work.Kind == Kind.Sequence ? IsAhead(work)
        : IsAhead((Kind.Write, work.Table)) || (work.Kind == Kind.Write && IsAhead((Kind.Read, work.Table)));

    private void Note(IEnumerable<(Kind Kind, long Table)> done)
    {
        foreach (var work in _row is null ? [] : done)
        {
            _lastRows[work] = _row!.Value;
        }
    }

    private void HoldMessages()
    {
        foreach (var (list, earlier) in _lists)
        {
            for (var i = earlier; i < list.Count; i++)
            {
                _messages.Enqueue((_row!.Value, list[i], list));
            }

            list.RemoveRange(earlier, list.Count - earlier);
        }
    }
}
