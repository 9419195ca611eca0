using System.Text.Json.Serialization;

namespace OrleansGeo.Schema.Backups;

/// <summary>The next value of the sequence of a column, in a backup or restore.</summary>
/// <param name="Table">The id of the table in a backup; its position in a restore.</param>
/// <param name="Column">The id of the column.</param>
/// <param name="Next">The value.</param>
internal sealed record SavedSequence(long Table, int Column, decimal Next)
{
    /// <inheritdoc cref="StoredCounter.IsUncalled"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUncalled { get; init; }
}

/// <summary>Carries the counters of sequences into backups and copies, so that a restored table hands out no value that it has.</summary>
internal sealed class SavedSequences(GatewayServices core)
{
    /// <summary>Test builds only: the sequences of a restored table begin again.</summary>
    public const string BugBeginsAgain = "sequences.restore-begins-again";

    public static bool HasAny(TableDescriptor table) => table.Spec.Columns.Any(static column => column.Sequence is not null);

    /// <summary>
    /// Reads the counters of tables, after all their rows were read at a moment. A transaction may commit below the timestamp at which it
    /// took its values, so the counter of that moment is not enough. Neither is the current one, which may have been set back since.
    /// </summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="tables">The tables with their ids, and with their columns at that moment.</param>
    /// <param name="at">The moment.</param>
    public async Task<(SavedSequence[] Values, GeoError? Error)> ReadAsync(RequestState scope, TableDescriptor[] tables, HlcTimestamp at)
    {
        var read = await scope.InParallelAsync(
            tables.SelectMany(ColumnsOf).ToList(), (part, one) => ReadAsync(part, one.Table, one.Position, at));
        return ([.. read.Select(static one => one.Value)], Array.Find(read, static one => one.Error is not null).Error);
    }

    /// <summary>Writes counters into tables that are being restored. A step that runs late changes none that is in use.</summary>
    public async Task<GeoError?> WriteAsync(RequestState scope, TableDescriptor[] tables, SavedSequence[] values)
    {
        var errors = await scope.InParallelAsync(PlantedBug.Is(BugBeginsAgain) ? [] : values, (part, value) =>
        {
            var table = tables[value.Table];
            part.Schema.Tables = null;
            part.AddTable(table);
            return new SequenceCounter(core, table, table.ColumnIds.IndexOf(value.Column))
                .SetAsync(part, value.Next, onlyIfUnused: true, value.IsUncalled);
        });
        return Array.Find(errors, static error => error is not null);
    }

    /// <summary>True if there is one value for each sequence of a table, and it can be used.</summary>
    public static bool Fit(TableDescriptor table, SavedSequence?[] values) =>
        values.Select(static value => value is { } one && one.Next == decimal.Truncate(one.Next) ? one.Column : 0)
            .SequenceEqual(ColumnsOf(table).Select(one => table.ColumnIds[one.Position]));

    private async Task<(SavedSequence Value, GeoError? Error)> ReadAsync(
        RequestState scope, TableDescriptor table, int position, HlcTimestamp at)
    {
        scope.Schema.Tables = null;
        scope.AddTable(core.View.TableOf(table.Id)?.Info ?? table);
        var counter = new SequenceCounter(core, table, position);
        var (then, now) = (await counter.ReadAsync(scope, at), await counter.ReadAsync(scope, null));
        then = then.Error?.Kind == GeoErrorKind.TooOld ? now : then;
        var next = counter.Sequence.Increment > 0 ? Math.Max(then.Stored.Next, now.Stored.Next)
            : Math.Min(then.Stored.Next, now.Stored.Next);
        var isUncalled = (then.Stored.Next != next || then.Stored.IsUncalled) && (now.Stored.Next != next || now.Stored.IsUncalled);
        return (new(table.Id, table.ColumnIds[position], next) { IsUncalled = isUncalled }, then.Error ?? now.Error);
    }

    private static IEnumerable<(TableDescriptor Table, int Position)> ColumnsOf(TableDescriptor table) =>
        table.Spec.Columns.Index().Where(static column => column.Item.Sequence is not null).Select(column => (table, column.Index));
}
