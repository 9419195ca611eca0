namespace OrleansGeo.Localities;

/// <summary>How much an open transaction may read and write.</summary>
/// <param name="RowsMax">The rows that it writes.</param>
/// <param name="KeysMax">The rows and index entries that it writes.</param>
/// <param name="ReadsMax">The keys that it reads, and its scans.</param>
/// <param name="RefreshedSpansMax">More scanned spans are checked together with the gaps between them, because each needs a call.</param>
/// <param name="KeptBytesMax">It keeps so many bytes of the rows that it has read by key, and does not read these again.</param>
internal sealed record TransactionLimits(int RowsMax, int KeysMax, int ReadsMax, int RefreshedSpansMax, long KeptBytesMax)
{
    /// <summary>For a transaction whose client sends each step. It may stay open for minutes, so it keeps no rows.</summary>
    public static TransactionLimits OfSteps { get; } =
        new(GeoLimits.TransactionStepsMax, int.MaxValue, GeoLimits.TransactionReadsMax, int.MaxValue, KeptBytesMax: 0)
        {
            SavepointBytesMax = 4L * GeoLimits.TransactionBytesMax,
        };

    /// <summary>For the statements of SQL. Each row may have two index entries.</summary>
    public static TransactionLimits OfStatements { get; } =
        new(200_000, 600_000, 1_000_000, 128, GeoLimits.TransactionBytesMax) { BytesMax = 32 << 20 };

    /// <summary>The keys and values that it writes.</summary>
    public int BytesMax { get; init; } = GeoLimits.TransactionBytesMax;

    /// <summary>The keys and values of all its savepoints, as if they shared nothing; null for no limit.</summary>
    public long? SavepointBytesMax { get; init; }

    /// <summary>Returns the limits for which some writes do not count.</summary>
    public TransactionLimits Beyond(WriteBuffer writes) =>
        this with { RowsMax = RowsMax + writes.Rows, KeysMax = KeysMax + writes.Count, BytesMax = BytesMax + (int)writes.Bytes };

    /// <summary>True if the writes take more than half of a limit.</summary>
    public bool IsHalfUsedBy(WriteBuffer writes) => writes.Rows > RowsMax / 2 || writes.Count > KeysMax / 2 || writes.Bytes > BytesMax / 2;

    /// <summary>Returns null unless the writes exceed a limit.</summary>
    public GeoError? Check(WriteBuffer writes) =>
        writes.Rows > RowsMax ? OpenTransactionErrors.TooMany("writes", "the transaction writes too many rows", RowsMax)
        : writes.Count > KeysMax
            ? OpenTransactionErrors.TooMany("writes", "the transaction writes too many rows and index entries", KeysMax)
        : writes.Bytes > BytesMax ? TransactionRefusals.TooLarge(writes.Bytes, BytesMax)
        : null;
}
