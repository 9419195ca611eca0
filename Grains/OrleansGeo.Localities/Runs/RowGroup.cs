using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>A write of a batch, mapped and named as when it is executed alone.</summary>
/// <param name="Position">Its position in the batch.</param>
/// <param name="Write">The write as the user sent it.</param>
/// <param name="Mapped">The mapped write.</param>
/// <param name="Name">Its request id and body hash.</param>
/// <param name="Anchor">The key beside which its record is stored.</param>
internal sealed record GroupedRow(int Position, RowWrite Write, StepWrite Mapped, RequestName Name, Key Anchor)
{
    /// <summary>Its request id, as <see cref="IdempotencyTable"/> takes it.</summary>
    public Key Id { get; } = new([.. Name.Id]);
}

/// <summary>
/// Writes of an import that one transaction can execute. They are in the order of their anchors, or of the batch if they
/// <see cref="KeepsOrder">may need earlier ones</see>. Pure.
/// </summary>
internal sealed record RowGroup(TableDescriptor Table, GroupedRow[] Rows)
{
    private const int RowsMax = 200;
    private const int BytesMax = 128 << 10;

    /// <summary>True if a row may need a row of an earlier group: as its parent, or in a trigger.</summary>
    public bool KeepsOrder => NeedsOrder(Table);

    /// <summary>
    /// Forms groups of the writes at some positions of a batch. It leaves out writes that are not plain or not valid, that share their row
    /// with another, or whose record may be in several places.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="batch">The batch.</param>
    /// <param name="positions">The positions.</param>
    /// <param name="idempotencyKey">The idempotency key of the batch.</param>
    /// <param name="region">The home region that the client named; null without one.</param>
    public static List<RowGroup> Of(
        TableDescriptor table, Requests.ImportRows batch, int[] positions, string idempotencyKey, string? region)
    {
        var rows = positions.Select(position => Map(table, batch, position, idempotencyKey, region)).OfType<GroupedRow>()
            .GroupBy(static row => row.Mapped.Row.Name).Where(static same => same.Count() == 1).Select(static same => same.First())
            .Where(row => SortedBatch.IsPlain(row.Write) && EarlierRequest.Of(table, row.Write, row.Name.Id, region).Count == 0);
        rows = NeedsOrder(table) ? rows.OrderBy(PartitionOf) : rows.OrderBy(static row => row.Anchor);
        var (groups, group, bytes) = (new List<RowGroup>(), new List<GroupedRow>(), 0);
        foreach (var row in rows)
        {
            if (group is [var first, ..] && (group.Count == RowsMax || bytes >= BytesMax || PartitionOf(first) != PartitionOf(row)))
            {
                groups.Add(new(table, [.. group]));
                (group, bytes) = ([], 0);
            }

            group.Add(row);
            bytes += row.Mapped.Write.Bytes;
        }

        groups.Add(new(table, [.. group]));
        return groups.FindAll(static group => group.Rows.Length > 1);
    }

    /// <summary>Returns its writes as one transaction, and their names by their anchors.</summary>
    public (PlannedRequest Request, Dictionary<Key, RequestName> Names) ToTransaction() => (
        new(
            new(TransactionIsolation.Serializable, [], [], [.. Rows.Select(row => new TransactionWrite(Table.Spec.Name, row.Write))]),
            ImmutableDictionary<string, TableDescriptor>.Empty.Add(Table.Spec.Name, Table), [], [],
            [.. Rows.Select(static row => row.Mapped)]),
        Rows.ToDictionary(static row => row.Anchor, static row => row.Name));

    private static bool NeedsOrder(TableDescriptor table) =>
        table.HasTriggersFor(WriteKind.Put) || table.Spec.ForeignKeys.Any(key => key.Link!.Parent == table.Id);

    private static long PartitionOf(GroupedRow row) => TableKeys.TableOf(row.Anchor.Span);

    private static GroupedRow? Map(TableDescriptor table, Requests.ImportRows batch, int position, string idempotencyKey, string? region)
    {
        var write = batch.Writes[position];
        var name = RowWrites.NameOf(batch.Table, table, write, idempotencyKey, position);
        return EarlierRequest.MapNamed(table, write, name.Id.AsSpan(), region) is { } mapped
            ? new(position, write, mapped, name, PlannedRequest.Of(write, mapped).AnchorIn(region))
            : null;
    }
}
