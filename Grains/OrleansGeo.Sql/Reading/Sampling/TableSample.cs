using OrleansGeo.Sql.Planning.Estimating;

namespace OrleansGeo.Sql.Reading;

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
    TableDescriptor Table, TableStatistics Statistics, ImmutableArray<SampledPart> Parts, ImmutableArray<long> Changes, long Number)
{
    public long Bytes { get; } = 1_024 + (2 * Statistics.Sample.Sum(static row => row.Sum(static value => value.Bytes)));

    /// <summary>Returns the changes that the replica of a part had reported; zero if it was not asked.</summary>
    public long ChangesOf(SampledPart part) =>
        Parts.Zip(Changes).FirstOrDefault(one => (one.First.Range, one.First.Node) == (part.Range, part.Node)).Second;

    /// <summary>True if a definition has the same columns in the same places.</summary>
    public bool Fits(TableDescriptor table) =>
        ReferenceEquals(table, Table) || (table.ColumnIds.SequenceEqual(Table.ColumnIds) && TypesOf(table).SequenceEqual(TypesOf(Table)));

    public static IEnumerable<SqlType> TypesOf(TableDescriptor table) => RowLayout.Of(table).Types.Select(static type => type.WithDomain);
}
