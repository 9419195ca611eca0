namespace OrleansGeo.Protocol;

/// <summary>The request of a statement to the advisory locks of its session.</summary>
internal enum AdvisoryAction : byte
{
    Lock = 1,
    Unlock,
    UnlockAll,

    /// <summary>Takes back the calls of the statement, which begins again.</summary>
    Restart,

    /// <summary>Asks whether a transaction of the session may commit.</summary>
    Confirm,
}

/// <summary>One call of a function of advisory locks.</summary>
/// <param name="Action">The action. The other properties apply as far as it needs them.</param>
/// <param name="Lock">The lock.</param>
/// <param name="IsShared">The mode.</param>
[Encoded]
internal sealed record AdvisoryCall(AdvisoryAction Action, AdvisoryId Lock = default, bool IsShared = false)
{
    /// <summary>True if the lock ends with the transaction.</summary>
    public bool IsOfTransaction { get; init; }

    public AdvisoryWait Wait { get; init; } = AdvisoryWait.None;

    /// <summary>How long the answer may wait for the lock.</summary>
    public int WaitMs { get; init; }

    /// <summary>Tells the statements in one DO apart.</summary>
    public int Part { get; init; }
}
