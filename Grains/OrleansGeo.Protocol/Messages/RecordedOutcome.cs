using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>
/// The outcome of a request, as its record stores it: executed at a version, with a flag for each key if a single write executed it;
/// refused; or being executed by a transaction attempt. Values are not stored: they are read again at the version.
/// </summary>
[Encoded]
internal closed record RecordedOutcome
{
    private static readonly RecordFormat<RecordedOutcome> s_format =
        new("a recorded outcome", ProtocolCodec.Write, ProtocolCodec.ReadRecordedOutcome);

    // The version of the fields, and the number of the case.
    private static readonly byte[] s_startOfRun = new Run(new(HlcTimestamp.Zero, 0, false, 0, [])).Encode()[..2];

    /// <summary>Executed at a version.</summary>
    [Encoded(1)]
    public sealed record Made(HlcTimestamp Version, bool[] Created) : RecordedOutcome;

    /// <summary>Refused.</summary>
    [Encoded(0, 3)]
    public sealed record Refused(RangeOutcome.Refused Refusal) : RecordedOutcome;

    /// <summary>An attempt has staged its record, and is or will be decided.</summary>
    [Encoded(2)]
    public sealed record Claimed(TransactionTag By) : RecordedOutcome;

    /// <summary>The decision about a run.</summary>
    [Encoded(4)]
    public sealed record Run(RunResult Result) : RecordedOutcome;

    /// <summary>Executed at a version, with an answer that does not follow from the rows.</summary>
    [Encoded(5)]
    public sealed record Answered(HlcTimestamp Version, ImmutableArray<byte> Answer) : RecordedOutcome;

    /// <summary>Returns the outcome of a request that was executed.</summary>
    public static RecordedOutcome Executed(HlcTimestamp version, bool[] created, ImmutableArray<byte> answer) =>
        answer.IsEmpty ? new Made(version, created) : new Answered(version, answer);

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    public static RecordedOutcome Read(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    /// <summary>True if <see cref="Encode"/> wrote these bytes for a <see cref="Run"/>.</summary>
    public static bool IsRun(ReadOnlySpan<byte> bytes) => bytes.StartsWith(s_startOfRun);

    /// <summary>Encodes the outcome.</summary>
    public byte[] Encode() => s_format.Encode(this);
}
