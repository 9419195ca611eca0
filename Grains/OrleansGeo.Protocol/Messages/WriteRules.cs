namespace OrleansGeo.Protocol;

/// <summary>Decides whether a write is possible on the current row, and computes its result. Pure.</summary>
internal static class WriteRules
{
    public static RefusalReason? Refuses(KeyWrite write, bool exists, HlcTimestamp version)
    {
        if (!Holds(write.Precondition, exists, version))
        {
            return RefusalReason.Precondition;
        }

        return write.Kind switch
        {
            WriteKind.Insert when exists => RefusalReason.Exists,
            WriteKind.Merge or WriteKind.Increment or WriteKind.Delete when !exists => RefusalReason.Missing,
            _ => null,
        };
    }

    public static bool Holds(Precondition condition, bool exists, HlcTimestamp version) =>
        (!condition.IfExists || exists)
        && (!condition.IfAbsent || !exists)
        && (condition.IfMatch.IsEmpty || (exists && condition.IfMatch.Contains(version)))
        && !(exists && condition.IfNoneMatch.Contains(version));

    /// <summary>Returns whether a check is satisfied by what is stored.</summary>
    /// <param name="check">The check.</param>
    /// <param name="version">The row's version; ignored when there is no row.</param>
    /// <param name="row">The stored row; null when there is none.</param>
    public static bool Holds(KeyCheck check, HlcTimestamp version, byte[]? row) =>
        Holds(check.Precondition, row is not null, version)
        && (check.Row is not { } comparison || (row is not null && comparison.Holds(row)));

    /// <summary>Returns the value of the key after the write, or why the write is impossible.</summary>
    /// <param name="write">The write.</param>
    /// <param name="existing">The stored row; null when there is none.</param>
    /// <param name="bytesMax">The <see cref="RowLimit"/>.</param>
    public static (byte[]? Value, RefusalReason? Refusal) Result(KeyWrite write, byte[]? existing, int bytesMax)
    {
        switch (write.Kind)
        {
            case WriteKind.Delete:
                return (null, null);
            case WriteKind.Merge or WriteKind.Increment:
                if (!RowPatch.TryApply(existing!, write.Value.Span, out var patched))
                {
                    return (null, RefusalReason.OutOfRange);
                }

                return patched.Length > bytesMax ? (null, RefusalReason.TooLarge) : (patched, null);
            case WriteKind.Upsert:
                var row = RowUpsert.Apply(write.Value, existing);
                return row.Length > bytesMax ? (null, RefusalReason.TooLarge) : (row, null);
            default:
                return write.Value.IsEmpty ? (null, null)
                    : write.Value.Length > bytesMax ? (null, RefusalReason.TooLarge) : (write.Value.ToArray(), null);
        }
    }
}
