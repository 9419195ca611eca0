namespace OrleansGeo.Sql;

/// <summary>Connects a connection of the SQL port with the node in its process. Their threads share it.</summary>
/// <param name="secret">The secret of a cancel request for that connection.</param>
/// <param name="onCancel">Cancels the token of its running call. It does not wait.</param>
/// <param name="onEnd">Ends the connection after its running batch, and rolls its transaction back. It does not wait.</param>
internal sealed class SqlSessionLink(int secret, Action onCancel, Action onEnd)
{
    private volatile GeoError? _ending;
    private volatile bool _isCancelled;
    private volatile bool _isTransferring;
    private volatile bool _hasTransferred;
    private long _transferSeenAt = long.MinValue;

    /// <summary>The error for a batch from another process, which cannot have a link.</summary>
    public static GeoError Missing { get; } = new GeoError(
        GeoErrorKind.Unprocessable, "not-supported", "this server has no node in its process; connect to a node",
        Facts: SqlSession.NoSettings.Add(SqlFacts.State, "0A000"));

    /// <summary>The statements of PREPARE, by their names; null before the first. Used on the node's thread.</summary>
    public Dictionary<string, SqlPreparedStatement>? Prepared { get; set; }

    /// <summary>Finds a statement that the client has prepared through the protocol. The node calls it during a batch.</summary>
    public Func<string, SqlPreparedStatement?>? FindParsed { get; set; }

    /// <summary>The memory of <see cref="Prepared"/>.</summary>
    public long PreparedBytes { get; set; }

    /// <summary>The share for what the connection keeps. The node grows it during a batch, and the port corrects it afterwards.</summary>
    public MemoryShare? KeptMemory { get; init; }

    /// <summary>The cursors of DECLARE; null before the first.</summary>
    public ISqlCursors? Cursors { get; set; }

    /// <summary>The statements that the thread of the connection may execute itself; null before the first. The node sets it.</summary>
    public object? Lookups { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The execution of such a statement in the running batch, until the node takes it; else null.</summary>
    public object? Lookup { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The last reset by its pool, with the answer; null before the first. Used on the node's thread.</summary>
    public object? LastReset { get; set; }

    /// <summary>Null if its cursors must fit into memory.</summary>
    public ISqlCursorPort? Port { get; set; }

    /// <summary>Its process id. The node sets it in the first batch.</summary>
    public int Pid { get; set; }

    public int Secret => secret;

    /// <summary>The process id and the secret.</summary>
    public long Key => KeyOf(Pid, secret);

    public int? ClientPort { get; init; }

    /// <summary>True once no further statement follows. The node then releases its locks, also if the rollback does not arrive.</summary>
    public bool IsClosing { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True after that rollback. The node forgets the connection later.</summary>
    public bool IsClosed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True if its token has expired. A batch then pauses at the end of the open transaction.</summary>
    public bool IsInLastTransaction { get; set; }

    /// <summary>True while the node has a <see cref="SqlAdvisoryClaim.Session"/> for it.</summary>
    public bool HasAdvisoryLocks { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True from a cancellation until the next statement. It may arrive between two calls of one statement.</summary>
    public bool IsCancelled => _isCancelled;

    /// <summary>True while a statement continues after its batch, because the port writes its rows or collects its data.</summary>
    public bool IsTransferring => _isTransferring;

    /// <summary>The reason why the node has ended the session; null if it has not.</summary>
    public GeoError? Ending => _ending;

    /// <summary>Returns the link of a session that nothing can cancel or end.</summary>
    public static SqlSessionLink WithoutConnection() => new(0, static () => { }, static () => { });

    public static long KeyOf(int pid, int secret) => ((long)pid << 32) | (uint)secret;

    public void Cancel()
    {
        _isCancelled = true;
        onCancel();
    }

    /// <summary>Drops a cancellation that arrived while the connection was idle.</summary>
    public void ForgetCancel() => _isCancelled = false;

    public void BeginTransfer() => _isTransferring = true;

    public void EndTransfer()
    {
        if (_isTransferring)
        {
            _hasTransferred = true;
            _isTransferring = false;
        }
    }

    /// <summary>
    /// Returns the time of the last call that has found a running or new transfer; the lowest value if none has. Only the node's thread
    /// calls it, because no other may read the node's clock.
    /// </summary>
    public long ObserveTransfer(long now)
    {
        if (_isTransferring || _hasTransferred)
        {
            (_hasTransferred, _transferSeenAt) = (false, now);
        }

        return _transferSeenAt;
    }

    /// <summary>Ends the connection, but does not stop its running statement. Only the node's thread calls it.</summary>
    public void End(GeoError reason)
    {
        if (_ending is null)
        {
            _ending = reason;
            onEnd();
        }
    }
}

/// <summary>Lets a statement on any node use the advisory locks of its session, and makes its commit depend on them.</summary>
/// <param name="Node">The id of the node of the connection.</param>
/// <param name="Session">A random id of the session.</param>
/// <param name="Epoch">Counts its commits with an unknown outcome. Such a commit must not succeed after the release of a lock.</param>
/// <param name="Statement">Counts its statements. A statement that has ended changes no lock.</param>
[Encoded]
internal sealed record SqlAdvisoryClaim(int Node, long Session, int Epoch, long Statement);

/// <summary>A prepared statement, with the types that it had then.</summary>
internal sealed record SqlPreparedStatement(string Text, SqlDescription Description);
