namespace OrleansGeo.Localities;

/// <summary>
/// A transaction that returns a new random UUID before its commit asks no other region for it. It locks the key in its own region first,
/// so before any client knows the value. <b>Every writer that was given a UUID takes the locks of all its places, for a moment, and reads
/// them.</b> Then the first transaction has ended, or it has lost its lock and cannot commit. See docs/adr/0098.
/// </summary>
internal static class ShownUuids
{
    /// <summary>Test builds only: a writer that was given a UUID takes no lock in other regions.</summary>
    public const string BugTakesNoLock = "shown-uuids.takes-no-lock";

    /// <summary>True if the rule holds for a key or unique index with some columns.</summary>
    public static bool Concern(RowLayout layout, ReadOnlySpan<int> positions) =>
        layout.Regions is not null && positions is [var only] && layout.Column(only).Type == DatumType.Uuid;

    /// <inheritdoc cref="Concern(RowLayout, ReadOnlySpan{int})"/>
    public static bool Concern(RowLayout layout, RowIndex index) => index.Spec.Columns.Length == 1 && Concern(layout, index.ExactPositions);

    /// <summary>Waits for the holders of some stored keys, and returns those that have a value now.</summary>
    public static async Task<(List<Key> Taken, GeoError? Error)> AwaitAsync(
        GatewayServices core, RequestState scope, LockHolder holder, IEnumerable<Key> places)
    {
        var taken = new List<Key>();
        Key[] wanted = [.. places.Distinct().Where(key => holder.Locks.FindGranted(key, LockStrength.Share) is null).Order()];
        foreach (var keys in PlantedBug.Is(BugTakesNoLock) ? [] : wanted.Chunk(LockCalls.KeysPerCall))
        {
            var request = new LockRequest(LockStrength.Share) { ReadAt = core.TimeToRead(keys), OnlyOrders = true };
            var (answers, _, error) =
                await WriteTurn.RepeatAsync(core, holder, scope, () => new LockCalls(core, holder, request).LockAtOnceAsync(scope, keys));
            holder.Release([.. keys.Select(static key => new KeyLock(key, LockStrength.Share))]);
            if (error is not null)
            {
                return (taken, error);
            }

            taken.AddRange(from answer in answers from row in answer.Rows where row.Value is not null select row.Key);
        }

        return (taken, null);
    }

    /// <summary>Does the same during a read. The result has neither rows nor an error if that read has missed a taken key.</summary>
    public static async Task<(Dictionary<Key, FoundValue>? Found, HlcTimestamp At, GeoError? Error)> ReadBesideAsync(
        GatewayServices core, RequestState scope, Key[] places,
        Func<RequestState, Task<(Dictionary<Key, FoundValue>? Found, HlcTimestamp At, GeoError? Error)>> read)
    {
        var holder = WriteTurn.HolderOf(core, scope);
        RequestState[] parts = [scope.Fork(), scope.Fork()];
        var awaiting = parts[0].FinishAsync(AwaitAsync(core, parts[0], holder, places));
        var ((found, at, unread), (taken, unlocked)) = (await parts[1].FinishAsync(read(parts[1])), await awaiting);
        scope.Join(parts);
        var isComplete = unlocked is null && taken.TrueForAll(key => found?.GetValueOrDefault(key)?.Value is not null);
        return (isComplete ? found : null, at, unread ?? unlocked);
    }

    /// <summary>Returns null unless a transaction has read one of the taken keys as absent.</summary>
    public static GeoError? FindConflict(GatewayServices core, TransactionState transaction, List<Key> taken) => taken
        .Where(key => transaction.Reads.Rows.GetValueOrDefault(key)?.Version == HlcTimestamp.Zero)
        .Select(key => OpenTransactionErrors.RowChanged(core.View, transaction, key)).FirstOrDefault();
}
