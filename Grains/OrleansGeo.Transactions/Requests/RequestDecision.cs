namespace OrleansGeo.Transactions;

/// <summary>The decision about a request, based on the record stored under its id.</summary>
internal closed record RequestDecision
{
    /// <summary>Test builds only: a request that was executed is executed again.</summary>
    public const string BugDoesTwice = "request-record-does-twice";

    /// <summary>There is no record: execute the request.</summary>
    public sealed record Fresh : RequestDecision;

    /// <summary>The request was executed: return the stored outcome.</summary>
    public sealed record Replay(byte[] Outcome) : RequestDecision;

    /// <summary>The id was used for a request with a different body: refuse the request.</summary>
    public sealed record Mismatch : RequestDecision;

    private static readonly Fresh s_fresh = new();
    private static readonly Mismatch s_mismatch = new();

    /// <summary>Decides about a request; <paramref name="record"/> is null if none is stored.</summary>
    public static RequestDecision Decide(RequestRecord? record, ReadOnlySpan<byte> bodyHash)
    {
        if (record is null || PlantedBug.Is(BugDoesTwice))
        {
            return s_fresh;
        }

        return record.BodyHash.AsSpan().SequenceEqual(bodyHash) ? new Replay(record.Outcome) : s_mismatch;
    }
}
