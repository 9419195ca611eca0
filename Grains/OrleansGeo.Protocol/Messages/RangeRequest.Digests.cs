namespace OrleansGeo.Protocol;

/// <summary>A position among stored versions. They are ordered by key, and the versions of a key from the newest to the oldest.</summary>
[Encoded]
internal readonly record struct VersionPosition(Key Key, HlcTimestamp Version)
{
    /// <summary>Returns the position before all versions of a key.</summary>
    public static VersionPosition Before(Key key) => new(key, HlcTimestamp.Max);
}

/// <summary>
/// The content of a digest: the versions between two positions that a read at a timestamp from <paramref name="Since"/> to
/// <paramref name="At"/> can see. They are the same on every replica that can serve these reads, whatever garbage it has collected.
/// </summary>
[Encoded]
internal sealed record DigestScope(VersionPosition From, VersionPosition To, HlcTimestamp Since, HlcTimestamp At);

internal closed partial record RangeOperation
{
    /// <summary>Asks the replica of the receiving node for a digest of its data.</summary>
    /// <param name="Scope">The versions.</param>
    /// <param name="MayNarrow">The replica chooses the timestamps within the scope, and ends after a bounded amount of work.</param>
    [Encoded(110)]
    public sealed record Digest(DigestScope Scope, bool MayNarrow) : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.Digest"/>: the size and the CRC-32C of the versions in a scope.</summary>
    [Encoded(110)]
    public sealed record Digested(DigestScope Scope, long Bytes, long Checksum) : RangeOutcome;
}
