using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Globalization;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row that stores a state of a grain, or a part of a large one.</summary>
internal sealed record GrainStateRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("grainType", Order = 2)] string GrainType,
    [property: Key, Column("grainKey", Order = 3)] string GrainKey,
    [property: Key, Column("state", Order = 4)] string State,
    byte[] Data);

/// <summary>
/// Reads and writes the bytes of one state. A state that does not fit into its row is stored in further rows, and its own row has a mark
/// and their number. All rows are written in one transaction, and read at one timestamp.
/// </summary>
internal sealed class StoredState(ProviderTable<GrainStateRow> states, string service, GrainId grain, string name)
{
    public const int BytesMax = 15 << 20;

    private const int PartBytes = ProviderTable<GrainStateRow>.DataBytesMax;

    private readonly string _grainType = grain.Type.ToString()!;
    private readonly string _grainKey = GrainKeyText.Of(grain.Key);

    private static ReadOnlySpan<byte> Mark => "\0OrleansGeo: a state in parts\0"u8;

    private RowKey Key => KeyOf(name);

    /// <summary>Returns the state; null if there is none.</summary>
    public async Task<(byte[] Data, StateTag Tag)?> ReadAsync(CancellationToken cancellation)
    {
        var table = await states.OpenAsync(cancellation);
        ImmutableArray<RowRead<GrainStateRow>> rows = [await ReadOwnRowAsync(table, cancellation)];
        while (rows[0].Value is { } own && CountParts(own) is var parts && parts != rows.Length - 1)
        {
            rows = await table.GetManyAsync([Key, .. PartNames(0, parts).Select(KeyOf)], ReadBound.Strong, cancellation);
        }

        if (rows[0].Value is not { } first)
        {
            return null;
        }

        if (rows.Length == 1)
        {
            return (first.Data, new(rows[0].Version, 0));
        }

        using var joined = new MemoryStream();
        foreach (var part in rows.Skip(1))
        {
            joined.Write(part.Value?.Data ?? throw new OrleansException($"A row of the state {name} of grain {grain} was deleted."));
        }

        return (joined.ToArray(), new(rows[0].Version, rows.Length - 1));
    }

    /// <summary>Replaces the state, and returns its new tag.</summary>
    /// <exception cref="GeoConditionException">The state does not have the expected tag; null stands for no state.</exception>
    public async Task<StateTag> WriteAsync(byte[] data, StateTag? expected, string requestId, CancellationToken cancellation)
    {
        var table = await states.OpenAsync(cancellation);
        var parts = data.Length > PartBytes || data.AsSpan().StartsWith(Mark) ? data.Chunk(PartBytes).ToList() : [];
        var own = RowOf(name, parts.Count == 0 ? data : [.. Mark, (byte)parts.Count]);
        if (parts.Count == 0 && expected is null or { Parts: 0 })
        {
            var condition = expected is { } only ? Precondition.VersionIs(only.Version) : Precondition.Absent;
            return new((await table.PutAsync(own, new() { Condition = condition, RequestId = requestId }, cancellation)).Version, 0);
        }

        var done = await states.Database.TransactAsync(
            steps =>
            {
                (expected is { } tag ? steps.RequireVersion(table, Key, tag.Version) : steps.RequireAbsent(table, Key)).Put(table, own);
                foreach (var (partName, part) in PartNames(0, parts.Count).Zip(parts))
                {
                    steps.Put(table, RowOf(partName, part));
                }

                DeleteParts(steps, table, parts.Count, expected?.Parts ?? 0);
            },
            new() { RequestId = requestId }, cancellation);
        return new(done.CommitTimestamp, parts.Count);
    }

    /// <summary>Deletes all rows of the state.</summary>
    /// <exception cref="GeoConditionException">The state does not have the expected tag.</exception>
    public async Task DeleteAsync(StateTag expected, string requestId, CancellationToken cancellation)
    {
        var table = await states.OpenAsync(cancellation);
        if (expected.Parts == 0)
        {
            await table.DeleteAsync(
                Key, new() { Condition = Precondition.VersionIs(expected.Version), RequestId = requestId }, cancellation);
            return;
        }

        await states.Database.TransactAsync(
            steps => DeleteParts(steps.RequireVersion(table, Key, expected.Version).Delete(table, Key), table, 0, expected.Parts),
            new() { RequestId = requestId }, cancellation);
    }

    private static int CountParts(GrainStateRow own) =>
        own.Data.Length == Mark.Length + 1 && own.Data.AsSpan().StartsWith(Mark) ? own.Data[^1] : 0;

    // No name that a program gives to a state has the replacement character.
    private IEnumerable<string> PartNames(int from, int to) => Enumerable.Range(from, Math.Max(0, to - from))
        .Select(part => string.Create(CultureInfo.InvariantCulture, $"{name}\uFFFD{part:D2}"));

    private void DeleteParts(TransactionSteps steps, GeoTable<GrainStateRow> table, int from, int to)
    {
        foreach (var part in PartNames(from, to))
        {
            steps.Delete(table, KeyOf(part));
        }
    }

    private RowKey KeyOf(string state) => RowKey.Of(service, _grainType, _grainKey, state);

    private GrainStateRow RowOf(string state, byte[] data) => new(service, _grainType, _grainKey, state, data);

    // 0.1.0 stored all keys that differ only in invalid UTF-8 under one text. The first grain that reads such a row takes it.
    private async Task<RowRead<GrainStateRow>> ReadOwnRowAsync(GeoTable<GrainStateRow> table, CancellationToken cancellation)
    {
        if (GrainKeyText.FormerOf(grain.Key, _grainKey) is not { } text)
        {
            return await states.Reads.ReadAsync(Key, cancellation);
        }

        var formerKey = RowKey.Of(service, _grainType, text, name);
        while (true)
        {
            var rows = await table.GetManyAsync([Key, formerKey], ReadBound.Strong, cancellation);
            if (rows is not [{ Found: false }, { Found: true } former])
            {
                return rows[0];
            }

            await states.TryTransactAsync(
                steps => steps.RequireVersion(table, formerKey, former.Version).Delete(table, formerKey)
                    .Insert(table, RowOf(name, former.Value.Data)),
                cancellation);
        }
    }
}
