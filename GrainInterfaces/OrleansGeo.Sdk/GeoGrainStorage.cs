using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Primitives;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>The row that stores a state of a grain.</summary>
internal sealed record GrainStateRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("grainType", Order = 2)] string GrainType,
    [property: Key, Column("grainKey", Order = 3)] string GrainKey,
    [property: Key, Column("state", Order = 4)] string State,
    byte[] Data);

/// <summary>
/// Stores the states of grains as rows of a table. Each state is one row, and its ETag is the row's version. Reads are strong. A write
/// succeeds only if the row is as the grain last saw it; otherwise it throws <see cref="InconsistentStateException"/>. So if two
/// activations of a grain write, in any regions, one of them detects the other. A write is retried with the same request id until its
/// outcome is known, so a lost response never looks like another writer. If the outcome stays unknown, the write throws
/// <see cref="GeoOutcomeUnknownException"/>, and the grain must read its state again. Clearing deletes the row. The next write creates it
/// again, without an ETag.
/// </summary>
/// <remarks>A provider stores the states of one Orleans service.</remarks>
public sealed class GeoGrainStorage(GeoClient client, GeoGrainStorageOptions options, string serviceId, IActivatorProvider activators)
    : IGrainStorage
{
    private readonly ProviderTable<GrainStateRow> _table = new(client, options);

    /// <inheritdoc />
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <inheritdoc />
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <inheritdoc />
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <inheritdoc cref="IGrainStorage.ReadStateAsync{T}(string, GrainId, IGrainState{T})" />
    public async Task ReadStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var read = await ReadRowAsync(stateName, grainId, cancellationToken);
        if (read.Found)
        {
            var state = Deserialize<T>(stateName, grainId, read.Value.Data);
            SetState(grainState, state, read.Version.ToString());
        }
        else
        {
            SetState(grainState, default, null);
        }
    }

    /// <inheritdoc cref="IGrainStorage.WriteStateAsync{T}(string, GrainId, IGrainState{T})" />
    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var condition = grainState.ETag is { Length: > 0 } etag
            ? Precondition.VersionIs(VersionOf(stateName, grainId, etag))
            : Precondition.Absent;
        var data = options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        var row = new GrainStateRow(serviceId, grainId.Type.ToString()!, GrainKeyText.Of(grainId.Key), stateName, data);
        var table = await _table.OpenAsync(cancellationToken);
        try
        {
            var written = await table.PutAsync(row, condition, cancellationToken);
            grainState.ETag = written.Version.ToString();
            grainState.RecordExists = true;
        }
        catch (GeoConditionException refused)
        {
            throw Inconsistent(stateName, grainId, refused.CurrentVersion, grainState.ETag);
        }
    }

    /// <inheritdoc cref="IGrainStorage.ClearStateAsync{T}(string, GrainId, IGrainState{T})" />
    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var table = await _table.OpenAsync(cancellationToken);
        if (grainState.ETag is { Length: > 0 } etag)
        {
            var version = VersionOf(stateName, grainId, etag);
            try
            {
                await table.DeleteAsync(KeyOf(stateName, grainId), Precondition.VersionIs(version), cancellationToken);
            }
            catch (GeoConditionException refused)
            {
                throw Inconsistent(stateName, grainId, refused.CurrentVersion, etag);
            }
        }
        else if (await ReadRowAsync(stateName, grainId, cancellationToken) is { Found: true } found)
        {
            throw Inconsistent(stateName, grainId, found.Version, null);
        }

        SetState(grainState, default, null);
    }

    private void SetState<T>(IGrainState<T> grainState, T? state, string? etag)
    {
        grainState.State = state ?? activators.GetActivator<T>().Create();
        grainState.ETag = etag;
        grainState.RecordExists = etag is not null;
    }

    private RowKey KeyOf(string stateName, GrainId grainId) =>
        RowKey.Of(serviceId, grainId.Type.ToString()!, GrainKeyText.Of(grainId.Key), stateName);

    // 0.1.0 stored all keys that differ only in invalid UTF-8 under one text. The first grain that reads such a row takes it.
    private async Task<RowRead<GrainStateRow>> ReadRowAsync(string stateName, GrainId grainId, CancellationToken cancellation)
    {
        var (table, key) = (await _table.OpenAsync(cancellation), KeyOf(stateName, grainId));
        if (GrainKeyText.FormerOf(grainId.Key) is not { } text)
        {
            return await table.GetAsync(key, ReadBound.Strong, cancellation);
        }

        var formerKey = RowKey.Of(serviceId, grainId.Type.ToString()!, text, stateName);
        while (true)
        {
            var rows = await table.GetManyAsync([key, formerKey], ReadBound.Strong, cancellation);
            if (rows is not [{ Found: false }, { Found: true } former])
            {
                return rows[0];
            }

            await _table.TryTransactAsync(
                steps => steps.RequireVersion(table, formerKey, former.Version).Delete(table, formerKey)
                    .Insert(table, former.Value with { GrainKey = GrainKeyText.Of(grainId.Key) }),
                cancellation);
        }
    }

    private T? Deserialize<T>(string stateName, GrainId grainId, byte[] data)
    {
        try
        {
            return options.GrainStorageSerializer.Deserialize<T>(new BinaryData(data));
        }
        catch (Exception failure)
        {
            throw new OrleansException(
                $"The state {stateName} of grain {grainId} cannot be read as {typeof(T)}: {failure.Message}", failure);
        }
    }

    // An ETag of another provider, or a changed one, matches no version.
    private static HlcTimestamp VersionOf(string stateName, GrainId grainId, string etag) =>
        HlcTimestamp.TryParse(etag, out var version) ? version : throw Inconsistent(stateName, grainId, null, etag);

    // It has no inner exception, because the caller of the grain may lack its package.
    private static InconsistentStateException Inconsistent(string stateName, GrainId grainId, HlcTimestamp? stored, string? current) =>
        new($"The state {stateName} of grain {grainId} was changed since it was last read or written here.", stored?.ToString(), current);
}
