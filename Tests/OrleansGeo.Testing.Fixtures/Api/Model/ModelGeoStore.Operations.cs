using OrleansGeo.Descriptions;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;

namespace OrleansGeo.Tests.Api.Model;

// Data of the model moves immediately. The pure rules of the engine, which have their own tests, decide how a change affects the records
// and why it is rejected.
public sealed partial class ModelGeoStore
{
    private readonly SortedDictionary<string, OperationInfo> _operations = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Action> _undo = [];

    public Task<GeoResult<OperationInfo>> ChangeDatabaseAsync(
        string database, DatabaseChange change, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            if (!_databases.TryGetValue(database, out var known))
            {
                return Refused<OperationInfo>(NoDatabase(database));
            }

            if (change is DatabaseChange.StartAnew)
            {
                return Refused<OperationInfo>(SchemaRules.Wrong("database", "nothing-lost", $"No range of {database} is lost."));
            }

            var tables = _tables.Where(pair => pair.Key.Database == database).Select(pair => pair.Value).ToArray();
            return Begin(options, database, () =>
            {
                ImmutableArray<TableDescriptor> former = [.. tables.Select(table => table.Info)];
                if (DatabaseChangeRules.Check(known.Spec, former, change, Regions) is { } error)
                {
                    return Refused<OperationInfo>(error);
                }

                var (after, (kind, what)) = (DatabaseChanges.Apply(known.Spec, change), DatabaseChanges.Describe(change));
                Set(after, TableLocalityChanges.Follow(former, after, change));
                return Given(Note(options, database, kind, what, null, () => Set(known.Spec, former)));
            });

            void Set(DatabaseSpec spec, ImmutableArray<TableDescriptor> infos)
            {
                _databases[database] = (known.Id, spec);
                for (var i = 0; i < infos.Length; i++)
                {
                    tables[i].Info = infos[i];
                }
            }
        });

    public Task<GeoResult<OperationInfo>> MoveTableAsync(
        TableRef table, TableMove move, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => WithTable(table, found => Begin(options, table.Database, () =>
        {
            var former = found.Info;
            if (TableLocalityChanges.Check(former, move, _databases[table.Database].Spec, ref _lastId, out var moved) is { } error)
            {
                return Refused<OperationInfo>(error);
            }

            found.Info = moved;
            return Given(Note(
                options, table.Database, "change-table", TableLocalityChanges.Describe(move), table.Table, () => found.Info = former));
        })));

    public Task<GeoResult<OperationInfo>> WorkOnIndexAsync(
        TableRef table, IndexWork work, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => WithTable(table, found => Begin(options, table.Database, () => WorkOnIndex(table, found, work, options))));

    public Task<GeoResult<Listing<OperationInfo>>> ListOperationsAsync(RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(new Listing<OperationInfo>([.. _operations.Values.OrderByDescending(operation => operation.Begun)])));

    public Task<GeoResult<OperationInfo>> GetOperationAsync(string operation, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            if (!_operations.TryGetValue(operation, out var known))
            {
                return Refused<OperationInfo>(NoOperation(operation));
            }

            _operations[operation] = known.State switch
            {
                OperationState.Running => known with { State = OperationState.Done, Ended = Tick(), RangesDone = known.Ranges },
                OperationState.Cancelling => known with { State = OperationState.Cancelled, Ended = Tick(), RangesDone = known.Ranges },
                _ => known,
            };
            return Given(_operations[operation]);
        });

    public Task<GeoResult<OperationInfo>> SteerOperationAsync(
        string operation, OperationCommand command, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            if (!_operations.TryGetValue(operation, out var known))
            {
                return Refused<OperationInfo>(NoOperation(operation));
            }

            if (known.Ended is not null)
            {
                return Refused<OperationInfo>(SchemaRules.Wrong("operation", "operation-ended", $"{operation} has ended."));
            }

            if (command == OperationCommand.Cancel)
            {
                _undo[operation]();
            }

            return Given(_operations[operation] = known with
            {
                State = command switch
                {
                    OperationCommand.Pause => OperationState.Paused,
                    OperationCommand.Resume => OperationState.Running,
                    _ => OperationState.Cancelling,
                },
            });
        });

    public Task<GeoResult<LeftBehindPage>> ListLeftBehindAsync(
        string operation, string? page, int rowsMax, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => _operations.ContainsKey(operation)
            ? Given(new LeftBehindPage([], null)) : Refused<LeftBehindPage>(NoOperation(operation)));

    public Task<GeoResult<SurvivalInfo>> GetSurvivalAsync(RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(new SurvivalInfo(Report("cluster"), Report("system"), [.. _databases.Keys.Select(Report)])));

    private static ClusterRegions Regions => new([.. s_regions], ["us-east1", "us-west1"]);

    private static SurvivalReport Report(string name) => new(
        name, true, true, false, ["europe-west1", "us-west1"], true,
        [
            new("region us-east1", 1, "geo.city", 3, false, "0 of 3 voters would be left, and 2 are needed")
            {
                Lost = new(LossKind.Region, "us-east1"),
                Owner = new(RangeOwnerKind.Table, "geo", "city"),
            },
        ]);

    private GeoResult<OperationInfo> Begin(RequestOptions options, string database, Func<GeoResult<OperationInfo>> begin) =>
        options.IdempotencyKey is { } key && _requests.TryGetValue((database, key), out var known) && known.Result is string id
            ? Given(_operations[id]) : begin();

    private OperationInfo Note(RequestOptions options, string database, string kind, string what, string? table, Action undo)
    {
        var id = $"op{++_lastId}";
        var ranges = _ranges.Values.Count(range => range.Table.StartsWith($"{database}.{table}", StringComparison.Ordinal));
        _undo[id] = undo;
        if (options.IdempotencyKey is { } key)
        {
            _requests[(database, key)] = (what, id);
        }

        return _operations[id] = new(
            id, kind, database, table, what, OperationState.Running, Tick(), null, ranges, 0, ranges > 0 ? "range 3 is to move" : null);
    }

    private static GeoError NoOperation(string id) =>
        new(GeoErrorKind.NotFound, "operation-not-found", $"There is no operation {id}.", "operation");
}
