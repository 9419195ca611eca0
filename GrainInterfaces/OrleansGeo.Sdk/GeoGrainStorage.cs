using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Primitives;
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
    private readonly Lock _lock = new();
    private Task<GeoTable<GrainStateRow>>? _table;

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
        var table = await TableAsync(cancellationToken);
        var read = await table.GetAsync(KeyOf(stateName, grainId), ReadBound.Strong, cancellationToken);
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
        var condition = grainState.ETag is { } etag ? Precondition.VersionIs(VersionOf(stateName, grainId, etag)) : Precondition.Absent;
        var data = options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        var row = new GrainStateRow(serviceId, grainId.Type.ToString()!, grainId.Key.ToString()!, stateName, data);
        var table = await TableAsync(cancellationToken);
        try
        {
            var written = await table.PutAsync(row, condition, cancellationToken);
            grainState.ETag = written.Version.ToString();
            grainState.RecordExists = true;
        }
        catch (GeoConditionException refused)
        {
            throw Inconsistent(stateName, grainId, refused.CurrentVersion, grainState.ETag, refused);
        }
    }

    /// <inheritdoc cref="IGrainStorage.ClearStateAsync{T}(string, GrainId, IGrainState{T})" />
    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var table = await TableAsync(cancellationToken);
        if (grainState.ETag is { } etag)
        {
            var version = VersionOf(stateName, grainId, etag);
            try
            {
                await table.DeleteAsync(KeyOf(stateName, grainId), Precondition.VersionIs(version), cancellationToken);
            }
            catch (GeoConditionException refused)
            {
                throw Inconsistent(stateName, grainId, refused.CurrentVersion, etag, refused);
            }
        }
        else if (await table.GetAsync(KeyOf(stateName, grainId), ReadBound.Strong, cancellationToken) is { Found: true } found)
        {
            throw Inconsistent(stateName, grainId, found.Version, null, null);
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
        RowKey.Of(serviceId, grainId.Type.ToString()!, grainId.Key.ToString()!, stateName);

    // The first use opens or creates the table, because on a silo that is a node, the node starts after the storage providers. All grains
    // wait for this, so it must not run on the scheduler of the first grain.
    private async Task<GeoTable<GrainStateRow>> TableAsync(CancellationToken cancellation)
    {
        Task<GeoTable<GrainStateRow>> opening;
        lock (_lock)
        {
            if (_table is null or { IsFaulted: true } or { IsCanceled: true })
            {
                _table = Task.Run(OpenAsync);
            }

            opening = _table;
        }

        return await opening.WaitAsync(cancellation);
    }

    private async Task<GeoTable<GrainStateRow>> OpenAsync()
    {
        var database = client.Database(options.Database);
        if (options.CreateTable)
        {
            return await database.EnsureTableAsync<GrainStateRow>(options.Table, options.Locality, options.Survive);
        }

        var table = database.Table<GrainStateRow>(options.Table);
        await table.CheckAsync();
        return table;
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
        HlcTimestamp.TryParse(etag, out var version) ? version : throw Inconsistent(stateName, grainId, null, etag, null);

    private static InconsistentStateException Inconsistent(
        string stateName, GrainId grainId, HlcTimestamp? stored, string? current, Exception? inner) => new(
        $"The state {stateName} of grain {grainId} was changed since it was last read or written here.",
        stored?.ToString(), current, inner);
}
