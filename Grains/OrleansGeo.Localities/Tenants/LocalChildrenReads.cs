namespace OrleansGeo.Localities;

/// <summary>
/// Reads the records of <see cref="LocalChildren"/> for a transaction. One stays among its reads only if the transaction relies on it.
/// </summary>
internal sealed class LocalChildrenReads(OpenReads reads, RequestState scope, TransactionState transaction)
{
    /// <summary>Test builds only: a transaction does not check that a grant on which it relies still holds.</summary>
    public const string BugTrustsGrant = "local-children.trusts-grant";

    /// <summary>Test builds only: a write that has found no record does not notice a later request.</summary>
    public const string BugMissesRequest = "local-children.misses-request";

    /// <summary>Returns whether a region has the grant of a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="region">The region of the parents.</param>
    /// <param name="isForWrite">A transaction for which the write has waited may have ended the grant.</param>
    public async Task<(bool Holds, GeoError? Error)> HasGrantAsync(ForeignKey key, string region, bool isForWrite)
    {
        var (record, error) = await ReadAsync(
            key, region, isForWrite, found => LocalChildren.IsGrant(key, found) && !PlantedBug.Is(BugTrustsGrant));
        return (LocalChildren.IsGrant(key, record), error);
    }

    /// <summary>Returns whether a region has a grant or a request that a write may have to delete.</summary>
    public async Task<(bool Exists, GeoError? Error)> HasRecordAsync(ForeignKey key, string region)
    {
        var (record, error) = await ReadAsync(
            key, region, isNewest: true, static found => found is null && !PlantedBug.Is(BugMissesRequest));
        return (record is not null, error);
    }

    private async Task<(byte[]? Record, GeoError? Error)> ReadAsync(
        ForeignKey key, string region, bool isNewest, Func<byte[]?, bool> isReliedOn)
    {
        // A transaction writes such a record only to delete it.
        if (LocalChildren.RecordOf(key, region) is not { } place || transaction.Writes.ContainsKey(place))
        {
            return (null, null);
        }

        key.AddTo(scope);
        var wasRead = transaction.Reads.Rows.ContainsKey(place);
        var (found, error) = await reads.ReadAsync(scope, transaction, new() { [place] = (key.Child.Spec.Name, []) }, isNewest);
        var record = found?[place].Value;
        if (!wasRead && !isReliedOn(record))
        {
            transaction.Reads.ForgetRow(place);
        }

        return (record, error);
    }
}
