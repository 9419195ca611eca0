namespace OrleansGeo.Sql;

/// <summary>Connects a session with the node in its process, for what happens between its batches.</summary>
/// <param name="onEnded">Called when the node has ended the session. It must not wait.</param>
internal sealed class SqlSessionLink(Action onEnded)
{
    private volatile bool _isClosed;
    private volatile bool _hasAdvisoryLocks;
    private volatile GeoError? _ending;

    /// <summary>True when the client has left. The node then releases its locks, also if no further batch arrives.</summary>
    public bool IsClosed { get => _isClosed; set => _isClosed = value; }

    /// <summary>True while the node has a <see cref="SqlAdvisoryClaim.Session"/> for it.</summary>
    public bool HasAdvisoryLocks { get => _hasAdvisoryLocks; set => _hasAdvisoryLocks = value; }

    /// <summary>The reason why the node has ended the session; null if it has not.</summary>
    public GeoError? Ending => _ending;

    /// <summary>Ends the session. Only the node's thread calls it.</summary>
    public void End(GeoError reason)
    {
        if (_ending is null)
        {
            _ending = reason;
            onEnded();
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
