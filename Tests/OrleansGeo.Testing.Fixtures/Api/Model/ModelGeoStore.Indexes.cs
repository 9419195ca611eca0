using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;

namespace OrleansGeo.Tests.Api.Model;

// The model has no indexes. It sorts the rows instead.
public sealed partial class ModelGeoStore
{
    private static IndexSpec? IndexOf(TableDescriptor table, ScanRequest scan) =>
        table.Spec.Indexes.FirstOrDefault(index => index.Name == scan.Index);

    private static GeoError? CheckIndex(TableDescriptor table, ScanRequest scan) =>
        scan.Columns.FirstOrDefault(column => table.IndexOf(column) < 0) is { } unknown
            ? SchemaRules.Wrong("columns", "unknown-column", $"There is no column {unknown}.")
        : scan.Index is not null && IndexOf(table, scan) is null
            ? SchemaRules.Wrong("index", "unknown-index", $"There is no index {scan.Index}.")
        : null;

    // Returns an error if a row has the same unique values as another row.
    private static GeoError? CheckUnique(TableDescriptor table, IEnumerable<VersionedRow> others, ImmutableArray<Datum> key, Row? row)
    {
        foreach (var (index, state) in table.Spec.Indexes.Zip(table.IndexStates))
        {
            if (row is not null && index.Unique && index.Columns.All(column => !row[column].IsNull)
                && others.Any(other => KeyOrder.Instance.Compare(other.Key, key) != 0
                    && index.Columns.All(column => other.Row[column] == row[column])))
            {
                return IndexErrors.Violation(table, state.Id);
            }
        }

        return null;
    }

    private static IEnumerable<(ImmutableArray<Datum> Order, VersionedRow Row)> InOrder(
        ModelTable table, ScanRequest scan, HlcTimestamp timestamp)
    {
        var rows = table.Rows(timestamp);
        return IndexOf(table.Info, scan) is not { } index
            ? rows.Select(row => (row.Key, row))
            : rows.Select(row => (Order: index.Columns.Select(column => row.Row[column]).Concat(row.Key).ToImmutableArray(), row))
                .OrderBy(row => row.Order, KeyOrder.Instance);
    }

    // A row that is read from the index alone has no version.
    private static VersionedRow Told(TableDescriptor table, ScanRequest scan, VersionedRow row)
    {
        if (scan.Columns.IsEmpty)
        {
            return row;
        }

        var isHeld = IndexOf(table, scan) is { } index && scan.Columns.Concat(scan.Where.Select(condition => condition.Column)).All(
            column => index.Columns.Contains(column) || index.Storing.Contains(column) || table.IsKey(column)
                || RowLayout.Of(table).Regions?.Name == column);
        return new(row.Key, isHeld ? HlcTimestamp.Zero : row.Version, new(
            [.. row.Row.Values.Where(value => scan.Columns.Contains(value.Key))]));
    }

    // Adds an index immediately, unless it is unique and rows have the same values.
    private GeoResult<OperationInfo> WorkOnIndex(TableRef name, ModelTable table, IndexWork work, RequestOptions options)
    {
        var (former, position) = (table.Info, table.Info.Spec.Indexes.Select(static one => one.Name).ToList().IndexOf(work.Name));
        if (IndexRules.Check(former, work, position) is { } error)
        {
            return Refused<OperationInfo>(error);
        }

        var (kind, what) = work switch
        {
            IndexWork.Add => ("add-index", $"add the index {work.Name}"),
            IndexWork.Drop => ("drop-index", $"remove the index {work.Name}"),
            _ => ("verify-index", $"compare the index {work.Name} with its rows"),
        };
        var begun = Note(options, name.Database, kind, what, name.Table, () => table.Info = former) with { Index = work.Name };
        if (work is IndexWork.Add { Index: var added })
        {
            table.Info = former with
            {
                Spec = former.Spec with { Indexes = former.Spec.Indexes.Add(added) },
                IndexStates = former.IndexStates.Add(new(++_lastId, IndexPhase.Ready)),
            };
            var rows = table.Rows(Tick()).ToArray();
            if (rows.FirstOrDefault(row => CheckUnique(table.Info, rows, row.Key, row.Row) is not null) is { } twice)
            {
                table.Info = former;
                var other = rows.First(row => row != twice && added.Columns.All(column => row.Row[column] == twice.Row[column]));
                begun = begun with
                {
                    State = OperationState.Failed,
                    Ended = Tick(),
                    Failure = $"the index {added.Name} cannot be unique, because two rows have the same values",
                    Faults = 1,
                    Findings = [new(IndexFault.Duplicate, twice.Key, other.Key)],
                };
            }
        }
        else if (work is IndexWork.Drop)
        {
            table.Info = former with
            {
                Spec = former.Spec with { Indexes = former.Spec.Indexes.RemoveAt(position) },
                IndexStates = former.IndexStates.RemoveAt(position),
            };
        }

        return Given(_operations[begun.Id] = begun);
    }
}
