namespace OrleansGeo.Ranges;

/// <summary>
/// Chooses the next piece of a node's work. Urgent work goes first. The rest goes in rounds:
/// <list type="number">
/// <item>The node's own work that waits at the start of the round.</item>
/// <item>Small requests, for up to 2 ms. They share the next turn of the node, and so one write and one sync.</item>
/// <item>Bulk work, if nothing else waits, or if it has had less than a quarter of the time.</item>
/// </list>
/// So however many requests are queued, a heartbeat waits only for the piece that is running, and a vote or an append for one piece of bulk
/// work and 2 ms of other requests. Used by one thread.
/// </summary>
internal sealed class WorkQueues
{
    /// <summary>Test builds only: all work runs in the order of its arrival.</summary>
    public const string BugInOrderOfArrival = "scheduler.in-order-of-arrival";

    private const long RequestMicrosMax = 2_000;
    private const long OtherMicrosPerBulk = 3;

    // A timer that keeps setting itself must not stop all other work.
    private const int UrgentInRowMax = 64;

    // The limits of the balance, so that neither kind of work pays for a time long past.
    private const long CreditMicrosMax = 3_000;
    private const long DebtMicrosMax = 30_000;

    private readonly Queue<NodeWork> _urgent = new();
    private readonly Queue<NodeWork> _own = new();
    private readonly CallerQueues _requests = new();
    private readonly CallerQueues _bulk = new();
    private WorkKind _last;
    private int _urgentInRow;
    private int _ownLeft;
    private long _requestMicros;

    // The time that other work has had while bulk work waited, less what that has had in return.
    private long _creditMicros;

    public int Count => _urgent.Count + _own.Count + _requests.Count + _bulk.Count;

    public void Add(in NodeWork work)
    {
        if (work.Kind == WorkKind.Own || PlantedBug.Is(BugInOrderOfArrival))
        {
            _own.Enqueue(work);
        }
        else if (work.Kind == WorkKind.Urgent)
        {
            _urgent.Enqueue(work);
        }
        else
        {
            (work.Kind == WorkKind.Request ? _requests : _bulk).Add(work);
        }
    }

    /// <summary>Removes the next piece. Call <see cref="Charge"/> when it has run.</summary>
    public NodeWork Take()
    {
        Invariant.Holds(Count > 0);
        if (_urgent.Count > 0 && (++_urgentInRow <= UrgentInRowMax || _urgent.Count == Count))
        {
            _last = WorkKind.Urgent;
            return _urgent.Dequeue();
        }

        NodeWork work;
        while (!TryTakeInRound(out work))
        {
            BeginRound();
        }

        (_last, _urgentInRow) = (work.Kind, 0);
        return work;
    }

    /// <summary>Records how long the last piece took.</summary>
    public void Charge(long micros)
    {
        if (_last >= WorkKind.Bulk)
        {
            _creditMicros = Math.Max(_creditMicros - (Math.Max(1, micros) * OtherMicrosPerBulk), -DebtMicrosMax);
            if (_creditMicros <= 0)
            {
                BeginRound();
            }

            return;
        }

        _requestMicros += _last == WorkKind.Request ? Math.Max(1, micros) : 0;
        _creditMicros = Math.Min(_creditMicros + micros, _bulk.Count > 0 ? CreditMicrosMax : 0);
    }

    public void Clear()
    {
        _urgent.Clear();
        _own.Clear();
        _requests.Clear();
        _bulk.Clear();
        BeginRound();
    }

    private void BeginRound() => (_ownLeft, _requestMicros) = (_own.Count, 0);

    private bool TryTakeInRound(out NodeWork work)
    {
        if (_ownLeft > 0)
        {
            _ownLeft--;
            work = _own.Dequeue();
        }
        else if (_requests.Count > 0 && _requestMicros < RequestMicrosMax)
        {
            work = _requests.Take();
        }
        else if (_bulk.Count > 0 && (_creditMicros > 0 || _own.Count + _requests.Count == 0))
        {
            work = _bulk.Take();
        }
        else
        {
            work = default;
            return false;
        }

        return true;
    }
}
