using OrleansGeo.Sql.Planning.Estimating;

namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Takes samples of tables from their replicas. Values come only from replicas in this region, so none reaches a region that does not store
/// its row. Other ranges only tell their number of rows. Runs on the gateway's thread.
/// </summary>
internal sealed class TableSampler(GatewayServices core)
{
    /// <summary>Test builds only: replicas in other regions send their values too.</summary>
    public const string BugTakesFarValues = "statistics.takes-far-values";

    private const int RowsMax = 2_048;
    private const int BytesMax = 1 << 20;
    private const int Work = 256 << 10;
    private const int PartsMax = 16;

    private static readonly TimeSpan s_checkTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_sampleTimeout = TimeSpan.FromSeconds(30);

    private long _taken;

    /// <summary>Returns parts at even distances, with both ends of each partition; null if a range has no live replica.</summary>
    /// <param name="table">The table.</param>
    /// <param name="failures">The attempts that have failed. Each lets another replica of this region answer.</param>
    public ImmutableArray<SampledPart>? ChooseParts(TableDescriptor table, int failures = 0)
    {
        var parts = ImmutableArray.CreateBuilder<SampledPart>();
        var partitions = table.Partitions.Where(static one => one.Region.Length > 0).ToList();
        foreach (var span in partitions.Select(static one => TableKeys.Span(one.Id, TableKeys.PrimaryIndex)))
        {
            if (!core.Router.TryCover(core.View, span, out var ranges))
            {
                return null;
            }

            var count = Math.Min(ranges.Count, Math.Max(2, PartsMax / partitions.Count));
            foreach (var range in Enumerable.Range(0, count).Select(i => ranges[i * (ranges.Count - 1) / Math.Max(1, count - 1)]))
            {
                var replicas = ReplicasOf(range).OrderBy(one => (one != core.Host.Self.Id, !IsNear(one))).ToList();
                if (replicas.Count == 0)
                {
                    return null;
                }

                var node = replicas[failures % (IsNear(replicas[0]) ? replicas.Count(IsNear) : replicas.Count)];
                parts.Add(new(range.Id, range.Span.Intersect(span), node, IsNear(node), (double)ranges.Count / count));
            }
        }

        return parts.DrainToImmutable();
    }

    /// <summary>Returns about the number of keys that were written since a sample; null if a replica does not answer.</summary>
    public async Task<double?> CountChangesAsync(TableSample sample, ImmutableArray<SampledPart> parts)
    {
        var answers = await AskAsync(parts, static part => new(part.Span, Work: 0, [], 0, 0), s_checkTimeout);
        return answers?.Zip(parts, (answer, part) => Math.Abs(answer.Changes - sample.ChangesOf(part)) * part.Ranges).Sum();
    }

    /// <summary>Returns null if a replica does not answer.</summary>
    public async Task<TableSample?> TakeAsync(TableDescriptor table, ImmutableArray<SampledPart> parts)
    {
        // Parts differ in size, so each sends more than its share.
        var (layout, share) = (RowLayout.Of(table), Math.Max(1, parts.Length / 4));
        var answers = await AskAsync(
            parts,
            part => part.IsNear || PlantedBug.Is(BugTakesFarValues)
                ? new(part.Span, Work / parts.Length, SourcesOf(layout, part), RowsMax / share, BytesMax / share)
                : new(part.Span, Work / parts.Length, [], 0, 0),
            s_sampleTimeout);
        if (answers is null)
        {
            return null;
        }

        var number = ++_taken;
        return await core.Host.ScanBesideAsync(() =>
            new TableSample(table, Combine(layout, parts, answers), parts, [.. answers.Select(static one => one.Changes)], number));
    }

    /// <summary>Returns a sample with half of the rows.</summary>
    public TableSample Thin(TableSample sample) => new(
        sample.Table, new(sample.Statistics.Rows, [.. sample.Statistics.Sample.Where(static (_, i) => i % 2 == 1)]), sample.Parts,
        sample.Changes, ++_taken);

    /// <summary>Makes all nodes take a new sample when they next check theirs. It does not wait for the replicas.</summary>
    public void Outdate(TableDescriptor table)
    {
        var first = ChooseParts(table)?.FirstOrDefault();
        if (first is not null && core.Router.Find(core.View, first.Span.Start) is { } range)
        {
            foreach (var node in ReplicasOf(range))
            {
                _ = core.Host.CallAsync(node, range.Id, new RangeOperation.OutdateSamples(), s_checkTimeout, CancellationToken.None);
            }
        }
    }

    private static ImmutableArray<ColumnSource> SourcesOf(RowLayout layout, SampledPart part) =>
        [.. layout.Types.Select((_, position) => ColumnSource.Of(layout, index: null, position, part.Span.Start))];

    // All rows of the sample must stand for the same number of rows, so the part with the thinnest sample sets the rate.
    private static TableStatistics Combine(RowLayout layout, ImmutableArray<SampledPart> parts, RangeOutcome.RowsSampled[] answers)
    {
        var rows = answers.Select((answer, i) => answer.Rows * parts[i].Ranges).ToList();
        var sampled = answers.Zip(rows, static (answer, count) => (answer.Sample, Rows: count))
            .Where(static one => !one.Sample.IsEmpty).ToList();
        var rate = sampled.Select(static one => one.Sample.Length / one.Rows).Append(RowsMax / sampled.Sum(static one => one.Rows)).Min();
        var context = new EvaluationContext();
        return new(rows.Sum(), [
            .. sampled.SelectMany(one => one.Sample.Take((int)Math.Round(rate * one.Rows)))
                .Select(row => row.Values.Select((value, position) => ValueOf(value, layout.Types[position], context)).ToArray()),
        ]);
    }

    private static SqlValue ValueOf(Datum value, StoredType type, EvaluationContext context)
    {
        // Some other types are stored as texts too.
        if (!type.Sql.IsString && value.Type == DatumType.String && value.AsString().Length >= SampledRow.TextCharsMax - 1)
        {
            return SqlValue.Null;
        }

        try
        {
            return type.ToSql(value, context);
        }
        catch (SqlException)
        {
            return SqlValue.Null;
        }
    }

    private bool IsNear(NodeId node) => core.RegionOf(node) == core.Host.Self.Region;

    private IEnumerable<NodeId> ReplicasOf(RangeDescriptor range) =>
        range.Configuration.Members().Where(node => !range.Configuration.IsWitness(node) && core.Host.IsLive(node));

    private async Task<RangeOutcome.RowsSampled[]?> AskAsync(
        ImmutableArray<SampledPart> parts, Func<SampledPart, RangeOperation.SampleRows> requestOf, TimeSpan timeout)
    {
        var results = await Task.WhenAll(
            parts.Select(part => core.Host.CallAsync(part.Node, part.Range, requestOf(part), timeout, CancellationToken.None)));
        foreach (var moved in results.Select(static one => one.Outcome).OfType<RangeOutcome.Moved>())
        {
            core.Router.Learn(core.View, moved);
        }

        RangeOutcome.RowsSampled[] answers = [.. results.Select(static one => one.Outcome).OfType<RangeOutcome.RowsSampled>()];
        return answers.Length == parts.Length ? answers : null;
    }
}
