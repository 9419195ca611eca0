using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Primitives;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>
/// Stores the states of grains as rows of a table. A state can have 15 MiB; up to about 1 MiB it is one row. Reads are strong. A write
/// succeeds only if the state is as the grain last saw it; otherwise it throws <see cref="InconsistentStateException"/>. So if two
/// activations of a grain write, in any regions, one of them detects the other. A write is retried with the same request id until its
/// outcome is known, so a lost response never looks like another writer. If the outcome stays unknown, the write throws
/// <see cref="GeoOutcomeUnknownException"/>. The grain can then write again: it may replace its own write, but never that of another
/// activation. Clearing deletes the rows. The next write creates them again, without an ETag.
/// </summary>
/// <remarks>A provider stores the states of one Orleans service.</remarks>
public sealed class GeoGrainStorage : IGrainStorage
{
    private readonly HomeTables<GrainStateRow> _tables;
    private readonly GeoGrainStorageOptions _options;
    private readonly IActivatorProvider _activators;
    private readonly StateWrites _writes;
    private readonly string _service;

    /// <summary>Creates a storage. Its table is opened at the first use.</summary>
    public GeoGrainStorage(GeoClient client, GeoGrainStorageOptions options, string serviceId, IActivatorProvider activators)
        : this(client, options, serviceId, activators, null)
    {
    }

    internal GeoGrainStorage(
        GeoClient client, GeoGrainStorageOptions options, string serviceId, IActivatorProvider activators, Func<GrainId, string?>? regionOf)
    {
        (_options, _service, _activators, _writes) = (options, serviceId, activators, new(client));
        _tables = new(client, options, regionOf, readsMax: StoredState.BytesMax / GeoLimits.RowBytesMax);
        Homes = new(client, _tables.Common, serviceId);
    }

    internal StateHomes Homes { get; }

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
        var stored = await FindAsync(stateName, grainId, cancellationToken);
        if (await stored.ReadAsync(cancellationToken) is var (data, tag))
        {
            SetState(grainState, Deserialize<T>(stateName, grainId, data), tag.ToString());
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
        var expected = TagOf(stateName, grainId, grainState.ETag);
        var data = _options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        if (data.Length > StoredState.BytesMax)
        {
            throw GeoException.Of(
                new(
                    GeoErrorKind.TooLarge, "row-too-large",
                    $"the state {stateName} of grain {grainId} has {data.Length} bytes; the limit is {StoredState.BytesMax}"),
                ResponseMeta.Local(), null);
        }

        var stored = await FindAsync(stateName, grainId, cancellationToken);
        await _writes.RunAsync(grainState, expected, WriteAsync, cancellationToken);

        async Task<StateTag?> WriteAsync(StateTag? tag, string requestId, CancellationToken cancellation)
        {
            try
            {
                return await stored.WriteAsync(data, tag, requestId, cancellation);
            }
            catch (GeoConditionException refused)
            {
                throw Inconsistent(stateName, grainId, refused.CurrentVersion, tag?.ToString());
            }
        }
    }

    /// <inheritdoc cref="IGrainStorage.ClearStateAsync{T}(string, GrainId, IGrainState{T})" />
    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var stored = await FindAsync(stateName, grainId, cancellationToken);
        await _writes.RunAsync(grainState, TagOf(stateName, grainId, grainState.ETag), ClearAsync, cancellationToken);
        SetState(grainState, default, null);

        async Task<StateTag?> ClearAsync(StateTag? tag, string requestId, CancellationToken cancellation)
        {
            if (tag is not { } expected)
            {
                if (await stored.ReadAsync(cancellation) is var (_, found))
                {
                    throw Inconsistent(stateName, grainId, found.Version, null);
                }

                return null;
            }

            try
            {
                await stored.DeleteAsync(expected, requestId, cancellation);
                return null;
            }
            catch (GeoConditionException refused)
            {
                throw Inconsistent(stateName, grainId, refused.CurrentVersion, expected.ToString());
            }
        }
    }

    private void SetState<T>(IGrainState<T> grainState, T? state, string? etag)
    {
        grainState.State = state ?? _activators.GetActivator<T>().Create();
        grainState.ETag = etag;
        grainState.RecordExists = etag is not null;
    }

    private async ValueTask<StoredState> FindAsync(string stateName, GrainId grainId, CancellationToken cancellation) =>
        new(await _tables.FindAsync(grainId, cancellation), _service, grainId, stateName);

    private T? Deserialize<T>(string stateName, GrainId grainId, byte[] data)
    {
        try
        {
            return _options.GrainStorageSerializer.Deserialize<T>(new BinaryData(data));
        }
        catch (Exception failure)
        {
            throw new OrleansException(
                $"The state {stateName} of grain {grainId} cannot be read as {typeof(T)}: {failure.Message}", failure);
        }
    }

    // An ETag of another provider, or a changed one, matches no state.
    private static StateTag? TagOf(string stateName, GrainId grainId, string? etag) =>
        string.IsNullOrEmpty(etag) ? null : StateTag.Parse(etag) ?? throw Inconsistent(stateName, grainId, null, etag);

    // It has no inner exception, because the caller of the grain may lack its package.
    private static InconsistentStateException Inconsistent(string stateName, GrainId grainId, HlcTimestamp? stored, string? current) =>
        new($"The state {stateName} of grain {grainId} was changed since it was last read or written here.", stored?.ToString(), current);
}
