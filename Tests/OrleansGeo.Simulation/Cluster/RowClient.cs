using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Checkers;

namespace OrleansGeo.Simulation;

/// <summary>
/// A client of the rows workload. It sends one request after another through one node, or through another node when that one is down, and
/// records everything in the history. It retries a request with an unknown outcome only with the same idempotency key.
/// </summary>
internal sealed class RowClient(SimRun run, int id, NodeId home)
{
    // The cluster remembers an idempotency key for a day. After that, the same key is a new request.
    private const long KeyKeptMicros = 23L * 3_600_000_000;

    private static readonly ImmutableArray<string> s_columns = ["k", "v"];
    private readonly Prng _prng = run.World.Prng.Fork((ulong)(1000 + id));
    private readonly Dictionary<string, (HlcTimestamp Version, string Value)> _seen = new(StringComparer.Ordinal);
    private NodeId _node = home;
    private int _writes;

    /// <summary>The number of successful requests.</summary>
    public int Served { get; private set; }

    /// <summary>Runs until the workload ends.</summary>
    public async Task RunAsync()
    {
        while (!run.IsOver)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(1, run.Options.ThinkMsMax)), run.Time);
            if (run.IsOver)
            {
                return;
            }

            await StepAsync();
        }
    }

    private async Task StepAsync()
    {
        var (table, key) = run.Keys[_prng.Below(run.Keys.Length)];
        switch (_prng.Below(20))
        {
            case < 7:
                await ReadAsync(table, key);
                break;
            case < 11:
                await WriteAsync(table, key, WriteKind.Put);
                break;
            case < 13:
                await WriteAsync(table, key, WriteKind.Insert);
                break;
            case < 15:
                await WriteAsync(table, key, WriteKind.Delete);
                break;
            case < 18:
                await CompareAndSetAsync(table, key);
                break;
            default:
                await ReadStaleAsync(table);
                break;
        }
    }

    private async Task ReadAsync(TableRef table, string key)
    {
        if (Store() is not { } store)
        {
            return;
        }

        var operation = run.History.Read(id, Name(table, key), run.World.NowMicros);
        var result = await store.ReadRowAsync(table, Key(key), ReadBound.Strong, Options(null), CancellationToken.None);
        if (result.Value is { } row)
        {
            _seen[Name(table, key)] = (row.Version, row.Row["v"].AsString());
            run.History.Found(operation, row.Row["v"].AsString(), run.World.NowMicros, row.Version);
            NoteStrongRead(table, key, operation, result, row);
            Served++;
        }
        else if (result.Error!.Kind == GeoErrorKind.NotFound && result.Error.Code == "row-not-found")
        {
            run.History.Found(operation, null, run.World.NowMicros);
            NoteStrongRead(table, key, operation, result, null);
            Served++;
        }
        else
        {
            run.History.Failed(operation, run.World.NowMicros);
            Move(result.Error);
        }
    }

    // A strong read also returns its timestamp. No later write may get an older version.
    private void NoteStrongRead(TableRef table, string key, int operation, GeoResult<VersionedRow> result, VersionedRow? row)
    {
        if (result.Meta.ReadTimestamp is { } at)
        {
            run.StaleReads.Add(new()
            {
                Client = id,
                InvokedAtMicros = run.History.Operations[operation].InvokedAtMicros,
                ReadTimestamp = at,
                StalenessMs = 0,
                Rows = [new(Name(table, key), row?.Row["v"].AsString(), row?.Version)],
            });
        }
    }

    private async Task WriteAsync(TableRef table, string key, WriteKind kind)
    {
        var value = $"c{id}-{++_writes}{Domiciles.MarkOf(key)}";
        var requestId = _prng.Chance(0.5) ? value : null;
        var name = Name(table, key);
        var now = run.World.NowMicros;
        var operation = kind switch
        {
            WriteKind.Insert => run.History.Insert(id, name, value, now, requestId),
            WriteKind.Delete => run.History.Delete(id, name, now, requestId),
            _ => run.History.Put(id, name, value, now, requestId),
        };
        var write = new RowWrite(kind, Key(key), kind == WriteKind.Delete ? [] : Values(table, key, value), Precondition.None);
        await SendAsync(table, name, operation, write, requestId, value);
    }

    private async Task CompareAndSetAsync(TableRef table, string key)
    {
        var name = Name(table, key);
        if (!_seen.TryGetValue(name, out var seen))
        {
            await ReadAsync(table, key);
            return;
        }

        var value = $"c{id}-{++_writes}{Domiciles.MarkOf(key)}";
        var requestId = _prng.Chance(0.5) ? value : null;
        var operation = run.History.CompareAndSet(id, name, seen.Version, value, run.World.NowMicros, requestId);
        var condition = Precondition.None with { IfMatch = [seen.Version] };
        await SendAsync(
            table, name, operation, new(WriteKind.Put, Key(key), Values(table, key, value), condition), requestId, value);
    }

    // In tables that are regional by row, some writes move the row to another region. Writes of rows with a restricted home always set the
    // region.
    private ImmutableArray<KeyValuePair<string, Datum>> Values(TableRef table, string key, string value)
    {
        var homes = run.Domiciles.HomesOf(key);
        return RegionColumnOf(table) is { } column && (!homes.IsEmpty || _prng.Chance(0.25))
            ? [new("v", Datum.FromString(value)), new(column, Datum.FromString(Draw(homes.IsEmpty ? run.Regions : homes)))]
            : [new("v", Datum.FromString(value))];
    }

    private string Draw(ImmutableArray<string> regions) => regions[_prng.Below(regions.Length)];

    private string? RegionColumnOf(TableRef table) =>
        (run.Cluster.View.FindTable(table)?.Info.Spec.Locality as TableLocality.RegionalByRow)?.Column;

    // With an idempotency key the client retries through any running node until it knows the outcome. Without one it stops at the first
    // unknown outcome.
    private async Task SendAsync(TableRef table, string name, int operation, RowWrite write, string? requestId, string value)
    {
        var mayHaveArrived = false;
        var homes = run.Domiciles.HomesOf(write.Key[0].AsString());
        var region = !homes.IsEmpty ? homes[id % homes.Length]
            : RegionColumnOf(table) is not null && _prng.Chance(0.5) ? run.Regions[id % run.Regions.Length] : null;
        var knownUntil = run.World.NowMicros + KeyKeptMicros;
        for (var attempt = 0; attempt < 8 && run.World.NowMicros < knownUntil; attempt++)
        {
            if (Store() is not { } store)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), run.Time);
                continue;
            }

            var result = await store.WriteRowAsync(table, write, Options(requestId) with { Region = region }, CancellationToken.None);
            if (result.Value is { } made)
            {
                run.History.Done(operation, run.World.NowMicros, made.Version);
                _seen[name] = (made.Version, value);
                if (write.Kind == WriteKind.Delete)
                {
                    _seen.Remove(name);
                }

                Served++;
                return;
            }

            var error = result.Error!;
            if (error.Kind is GeoErrorKind.PreconditionFailed or GeoErrorKind.AlreadyExists || error.Code == "row-not-found")
            {
                _seen.Remove(name);
                run.History.Refused(operation, run.World.NowMicros);
                Served++;
                return;
            }

            Move(error);
            mayHaveArrived |= error.Kind is GeoErrorKind.OutcomeUnknown or GeoErrorKind.IdempotencyInFlight;
            if (requestId is null)
            {
                break;
            }
        }

        if (mayHaveArrived)
        {
            run.History.Unknown(operation, run.World.NowMicros);
        }
        else
        {
            run.History.Failed(operation, run.World.NowMicros);
        }
    }

    private async Task ReadStaleAsync(TableRef table)
    {
        if (Store() is not { } store)
        {
            return;
        }

        var names = run.Keys.Where(key => key.Table == table).Select(key => key.Key).ToArray();
        var localOnly = _prng.Chance(0.5);
        ReadBound bound = _prng.Below(2) == 0
            ? new ReadBound.Bounded(_prng.Between(100, 20_000), localOnly)
            : new ReadBound.Exact(_prng.Between(0, 20_000), localOnly);
        var invoked = run.World.NowMicros;
        var result = await store.ReadRowsAsync(table, [.. names.Select(Key)], bound, Options(null), CancellationToken.None);
        if (result.Value is not { } rows)
        {
            Move(result.Error!);
            return;
        }

        Served++;
        run.StaleReads.Add(new()
        {
            Client = id,
            InvokedAtMicros = invoked,
            ReadTimestamp = result.Meta.ReadTimestamp!.Value,
            StalenessMs = (long)result.Meta.StalenessMs,
            MaxStalenessMs = bound is ReadBound.Bounded { MaxStalenessMs: var max } ? max : null,
            Rows = [.. rows.Items.Select((row, i) => new StaleRow(Name(table, names[i]), row?.Row["v"].AsString(), row?.Version))],
        });
    }

    private IGeoStore? Store()
    {
        if (run.Cluster.Cluster.Nodes[_node].Store is { } store)
        {
            return store;
        }

        Move(null);
        return run.Cluster.Cluster.Nodes[_node].Store;
    }

    private void Move(GeoError? error)
    {
        if (error is null || error.Code == "node-stopped" || _prng.Chance(0.2))
        {
            _node = run.Cluster.Cluster.Nodes.Keys.ElementAt(_prng.Below(run.Cluster.Cluster.Nodes.Count));
        }
    }

    private RequestOptions Options(string? requestId) => new(TimeSpan.FromMilliseconds(_prng.Between(200, 8_000)), requestId);

    private static ImmutableArray<Datum> Key(string key) => [Datum.FromString(key)];

    private static string Name(TableRef table, string key) => table.Table + "/" + key;
}
