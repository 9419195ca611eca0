using OrleansGeo.Sql.Planning.Estimating;

namespace OrleansGeo.Sql;

/// <summary>A part of a table in one range, and the replica that is asked about it.</summary>
/// <param name="Range">The range.</param>
/// <param name="Span">The rows of the table in it.</param>
/// <param name="Node">The node of the replica.</param>
/// <param name="IsNear">Whether that is in this region. Only then is it asked for values.</param>
/// <param name="Ranges">The number of ranges for which it stands.</param>
internal sealed record SampledPart(RangeId Range, KeySpan Span, NodeId Node, bool IsNear, double Ranges);

/// <summary>The statistics of a table, and what tells when they are outdated.</summary>
/// <param name="Table">The definition, whose columns the rows of the sample have.</param>
/// <param name="Statistics">The statistics.</param>
/// <param name="Parts">The sources.</param>
/// <param name="Changes">The <see cref="RangeOutcome.RowsSampled.Changes"/> of each.</param>
/// <param name="Number">No other sample of this node has it.</param>
internal sealed record TableSample(
    TableInfo Table, TableStatistics Statistics, ImmutableArray<SampledPart> Parts, ImmutableArray<long> Changes, long Number)
{
    public long Bytes { get; } = 1_024 + (2 * Statistics.Sample.Sum(static row => row.Sum(static value => value.Bytes)));

    /// <summary>True if a definition has the same columns in the same places.</summary>
    public bool Fits(TableInfo table) =>
        ReferenceEquals(table, Table) || (table.ColumnIds.SequenceEqual(Table.ColumnIds) && TypesOf(table).SequenceEqual(TypesOf(Table)));

    public static IEnumerable<SqlType> TypesOf(TableInfo table) => RowLayout.Of(table).Types.Select(static type => type.Sql);
}

/// <summary>
/// Takes samples of tables from their replicas. Values come only from replicas in this region, so none reaches a region that does not store
/// its row. Other ranges only tell their number of rows. Runs on the node's thread.
/// </summary>
internal sealed class TableSampler(GatewayServices core)
{
    /// <summary>Test builds only: replicas in other regions send their values too.</summary>
    public const string BugTakesFarValues = "statistics.takes-far-values";

    private const int RowsMax = 2_048;
    private const int BytesMax = 1 << 20;
    private const int Work = 256 << 10;
    private const int PartsMax = 16;

    // So the replicas read at most five rows for each one that is written.
    private const double ChangedFractionMax = 0.2;
    private const double ChangedRowsMin = 50;

    private static readonly TimeSpan s_checkTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_sampleTimeout = TimeSpan.FromSeconds(30);

    private long _taken;

    /// <summary>Returns parts at even distances, with both ends of each partition; null if a range has no live replica.</summary>
    public ImmutableArray<SampledPart>? ChooseParts(TableInfo table)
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
                var node = ReplicasOf(range).OrderBy(one => (one != core.Host.Self.Id, !IsNear(one))).FirstOrDefault();
                if (!node.IsSome)
                {
                    return null;
                }

                parts.Add(new(range.Id, range.Span.Intersect(span), node, IsNear(node), (double)ranges.Count / count));
            }
        }

        return parts.DrainToImmutable();
    }

    /// <summary>True if so many rows were written since a sample that it needs a successor. False also if that is not known.</summary>
    public async Task<bool> HasChangedAsync(TableSample sample)
    {
        var answers = await AskAsync(sample.Parts, static part => new(part.Span, Work: 0, [], 0, 0), s_checkTimeout);
        return answers?.Select((answer, i) => Math.Abs(answer.Changes - sample.Changes[i]) * sample.Parts[i].Ranges).Sum()
            > ChangedRowsMin + (ChangedFractionMax * sample.Statistics.Rows);
    }

    /// <summary>Returns null if a replica does not answer.</summary>
    public async Task<TableSample?> TakeAsync(TableInfo table, ImmutableArray<SampledPart> parts)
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

    /// <summary>Makes all nodes take a new sample when they next check theirs. It does not wait for the replicas.</summary>
    public void Outdate(TableInfo table)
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
