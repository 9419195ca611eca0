using Npgsql;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Storage;

namespace OrleansGeo.Clustering;

/// <summary>
/// Orleans' grain storage in a PostgreSQL database, adapted to the statements in that database. Orleans identifies a state without the type
/// of its grain, so two grain classes with the same key and state name share one state. If the storage has the column <c>grain_type</c>,
/// this class adds the grain type to the start of the state's name. Storages without that column, and those with the statements of another
/// script, keep the names of Orleans.
/// </summary>
internal sealed class PostgresGrainStorage(AdoNetGrainStorage inner, AdoNetGrainStorageOptions options)
    : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>
{
    private const string Query =
        """
        SELECT position('geo_grain_state' IN querytext) > 0,
               EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('geo_grain_state') AND attname = 'grain_type')
        FROM orleansquery WHERE querykey = 'ReadFromStorageKey'
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private bool _hasGrainTypes;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(PostgresGrainStorage), options.InitStage - 1, PrepareAsync);
        inner.Participate(lifecycle);
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        inner.ReadStateAsync(NameOf(stateName, grainId), grainId, grainState, cancellationToken);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        inner.WriteStateAsync(NameOf(stateName, grainId), grainId, grainState, cancellationToken);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        inner.ClearStateAsync(NameOf(stateName, grainId), grainId, grainState, cancellationToken);

    private async Task PrepareAsync(CancellationToken cancellation)
    {
        var (isOurs, hasGrainTypes) = await PostgresCall.RunAsync(options.ConnectionString, s_timeout, ReadKindAsync, cancellation);

        // The statements of OrleansGeo delete a cleared state, and the next write starts with another version. Other scripts would start
        // again with version 1, which an earlier activation may still know, or cannot delete a state at all. So their cleared states remain
        // as empty rows.
        options.DeleteStateOnClear = isOurs;
        _hasGrainTypes = isOurs && hasGrainTypes;
    }

    private static async Task<(bool IsOurs, bool HasGrainTypes)> ReadKindAsync(NpgsqlDataSource source, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand(Query);
        await using var rows = await command.ExecuteReaderAsync(cancellation);
        var exists = await rows.ReadAsync(cancellation) && rows.GetBoolean(0);
        return (exists, exists && rows.GetBoolean(1));
    }

    private string NameOf(string stateName, GrainId grainId) =>
        _hasGrainTypes ? $"{Escape(grainId.Type.ToString()!)}/{Escape(stateName)}" : stateName;

    // Orleans treats a name with a backtick as that of a generic class, and removes parts of it.
    private static string Escape(string name) => name
        .Replace("~", "~0", StringComparison.Ordinal)
        .Replace("/", "~1", StringComparison.Ordinal)
        .Replace("`", "~2", StringComparison.Ordinal);
}
