namespace OrleansGeo.Ranges;

/// <summary>
/// Waiting work, with a queue for each caller. Callers take turns, one piece each. The requests of a caller that have begun go before its
/// new ones, so that a busy node does not begin more than it can finish.
/// </summary>
internal sealed class CallerQueues
{
    private readonly Dictionary<object, Waiting> _byCaller = [];
    private readonly Queue<Waiting> _turns = new();
    private Waiting? _spare;

    public int Count { get; private set; }

    public void Add(in NodeWork work)
    {
        if (!_byCaller.TryGetValue(work.Caller!, out var waiting))
        {
            (waiting, _spare) = (_spare ?? new(), null);
            _byCaller.Add(work.Caller!, waiting);
            _turns.Enqueue(waiting);
        }

        (work.Kind == WorkKind.BulkStep ? waiting.Begun : waiting.New).Enqueue(work);
        Count++;
    }

    public NodeWork Take()
    {
        var waiting = _turns.Dequeue();
        var work = (waiting.Begun.Count > 0 ? waiting.Begun : waiting.New).Dequeue();
        Count--;
        if (waiting.Begun.Count + waiting.New.Count > 0)
        {
            _turns.Enqueue(waiting);
        }
        else
        {
            _byCaller.Remove(work.Caller!);
            _spare = waiting;
        }

        return work;
    }

    public void Clear()
    {
        _byCaller.Clear();
        _turns.Clear();
        Count = 0;
    }

    private sealed class Waiting
    {
        public Queue<NodeWork> Begun { get; } = new();

        public Queue<NodeWork> New { get; } = new();
    }
}
