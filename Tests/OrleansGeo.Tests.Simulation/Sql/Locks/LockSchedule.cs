using OrleansGeo.Primitives;

namespace OrleansGeo.Tests.Simulation.Sql.Locks;

/// <summary>
/// Draws the statements of two or three connections on three parents and their children. It ends at a deadlock, whose victims differ, and
/// when two wait for one parent, because PostgreSQL may then serve either.
/// </summary>
/// <param name="seed">The seed.</param>
/// <param name="changesUnique">Whether parents get other unique values.</param>
internal sealed class LockSchedule(ulong seed, bool changesUnique)
{
    private const int Steps = 24;
    private const string Begin = "BEGIN ISOLATION LEVEL READ COMMITTED";

    private static readonly string[] s_waiting = ["", "", "NOWAIT", "SKIP LOCKED"];

    private readonly Prng _random = new(seed);
    private readonly List<string> _log = [$"GEO_SEED={seed}"];
    private readonly HashSet<int> _open = [];
    private readonly HashSet<long> _changedChildren = [];
    private readonly long[] _parents = new long[3];
    private int _step;

    public int Connections { get; } = 2 + (int)(seed % 2);

    /// <summary>The last answer of PostgreSQL to each connection.</summary>
    public string[] Answers
    {
        get;
        set
        {
            field = value;
            _log[^1] += $" -> {string.Join(" | ", value)}";
        }
    } = ["", "", ""];

    public bool HasDeadlock => Answers.Contains(ReferenceSchedule.Deadlock);

    public bool HasRace =>
        Answers.Zip(_parents).Where(static one => one.First == ReferenceSchedule.Waiting).CountBy(static one => one.Second)
            .Any(static parent => parent.Value > 1);

    /// <summary>Returns the next statement of a connection that does not wait; null at the end.</summary>
    public (int Sender, string Text)? Next()
    {
        if (HasDeadlock || HasRace || (++_step > Steps && _open.Count == 0))
        {
            return null;
        }

        int[] free = [.. Enumerable.Range(0, Connections).Where(i => Answers[i] != ReferenceSchedule.Waiting)];
        var sender = free[_random.Below(free.Length)];
        var text = Draw(sender);
        _ = text is "COMMIT" or "ROLLBACK" ? _open.Remove(sender) : text == Begin && _open.Add(sender);
        _log.Add($"{sender}: {text}");
        return (sender, text);
    }

    public override string ToString() => string.Join('\n', _log);

    private string Draw(int sender)
    {
        var isOpen = _open.Contains(sender);
        if (isOpen && Answers[sender] is "23503" or "55P03")
        {
            return "ROLLBACK";
        }

        if (_step > Steps || (isOpen && _random.Chance(0.2)))
        {
            return "COMMIT";
        }

        return !isOpen && _random.Chance(0.7) ? Begin : DrawOn(_parents[sender] = _random.Between(1, 3));
    }

    // A statement that waits for a parent may have a part of its lock already, which NOWAIT and SKIP LOCKED would meet.
    private string DrawWaiting(long parent) =>
        s_waiting[_random.Below(4)] is var drawn && Answers.Zip(_parents).Contains((ReferenceSchedule.Waiting, parent)) ? "" : drawn;

    private string DrawOn(long parent) => _random.Below(12) switch
    {
        < 4 and var n => $"SELECT n FROM parents WHERE id = {parent} {((LockStrength)(n + 1)).Clause()} {DrawWaiting(parent)}",
        4 => $"UPDATE parents SET n = n + 1 WHERE id = {parent} RETURNING n",
        5 when changesUnique => $"UPDATE parents SET u = {100 + _step} WHERE id = {parent} RETURNING n",
        6 => $"DELETE FROM parents WHERE id = {parent} RETURNING n",
        7 or 8 => $"INSERT INTO children (id, up, n) VALUES ({100 + _step}, {parent}, 0) RETURNING id",

        // PostgreSQL also locks the parent if one transaction changes a child twice.
        9 when _changedChildren.Add(parent) => $"UPDATE children SET n = n + 1 WHERE id = {10 + parent} RETURNING n",
        10 => $"DELETE FROM children WHERE id = {10 + parent} RETURNING n",
        _ => $"SELECT count(*) FROM children WHERE up = {parent}",
    };
}
