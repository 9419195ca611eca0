namespace OrleansGeo.Requests;

/// <summary>The request of a client for which a node works. Each node that does a part of the work has the same value.</summary>
/// <param name="Pid">
/// The process id of its connection of SQL. The high half is the id of the called node. The low half is zero without a connection.
/// </param>
/// <param name="Request">When the request began. No two requests of a node have the same time.</param>
[Encoded]
internal readonly record struct WorkOrigin(int Pid, HlcTimestamp Request)
{
    private const int NodeShift = 16;

    public bool IsSome => Pid != 0;

    public bool IsConnection => (ushort)Pid != 0;

    /// <summary>The same for all requests of one session.</summary>
    public WorkOrigin Session => IsConnection ? new(Pid, HlcTimestamp.Zero) : this;

    /// <summary>Returns the process id that has a number on a node.</summary>
    public static int PidOf(int node, ushort number) => (node << NodeShift) | number;

    /// <summary>Returns the id of the node that has given a process id.</summary>
    public static int NodeOf(int pid) => pid >>> NodeShift;
}
