using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace OrleansGeo.Files.Ordering;

/// <summary>The state of a row in a <see cref="RowGraph"/>.</summary>
/// <param name="Line">The line of the row.</param>
/// <param name="Bytes">The length of its values.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct RowNode(long Line, int Bytes)
{
    /// <summary>The number of the last search that has reached the row.</summary>
    public int Search { get; init; }

    /// <summary>The row from which that search came.</summary>
    public long Child { get; init; }

    /// <summary>A bit for each self-reference that the row gets only after all rows are written.</summary>
    public ulong Postponed { get; init; }

    /// <summary>True if that search has given the row its place in the order.</summary>
    public bool IsPlaced { get; init; }

    /// <summary>True if a later row has the same key.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>True if the store has refused the row.</summary>
    public bool IsRefused { get; init; }
}

/// <summary>
/// The rows of a file in a <see cref="ScratchSpace"/>, with a hash table that finds the parent of a row. A row's id is its position there.
/// Of several rows with one key, only the first is a parent, so that no search brings a later one before it.
/// </summary>
internal sealed class RowGraph
{
    private static readonly int s_nodeBytes = Unsafe.SizeOf<RowNode>();
    private static readonly int s_slotBytes = Unsafe.SizeOf<Slot>();

    private readonly ScratchSpace _space;
    private readonly FileTable _table;
    private readonly long _slotsStart;
    private readonly long _slots;

    /// <summary>Stores the rows that can be read. The space must be empty.</summary>
    public RowGraph(ScratchSpace space, RowFile file, IEnumerable<FileRow> rows, CancellationToken cancellation)
    {
        (_space, _table) = (space, file.Table);
        foreach (var row in rows)
        {
            cancellation.ThrowIfCancellationRequested();
            HasWrongRows |= row.Error is not null;
            if (row.Error is null)
            {
                Append(row);
                Count++;
            }
        }

        _slots = 1 + (2 * Count * (_table.SelfReferences.Length + (file.Repeated > 0 ? 1 : 0)));
        _slotsStart = space.Reserve(_slots * s_slotBytes);
        foreach (var id in Ids())
        {
            cancellation.ThrowIfCancellationRequested();
            Register(id, mayRepeat: file.Repeated > 0);
        }
    }

    /// <summary>The number of rows.</summary>
    public long Count { get; }

    /// <summary>True if rows were left out because they cannot be read.</summary>
    public bool HasWrongRows { get; }

    public RowNode this[long id]
    {
        get => _space.Read<RowNode>(id);
        set => _space.Write(id, value);
    }

    /// <summary>Returns the ids in the order of the file.</summary>
    public IEnumerable<long> Ids()
    {
        for (var id = 0L; id < _slotsStart; id += s_nodeBytes + this[id].Bytes)
        {
            yield return id;
        }
    }

    public FileRow RowOf(long id, RowNode node)
    {
        var bytes = new byte[node.Bytes];
        _space.Read(id + s_nodeBytes, bytes);
        return new(node.Line, [.. RowCodec.Decode(bytes).Select(static one => new FileValue(one.ColumnId, one.Value))]);
    }

    /// <summary>Returns the row that one of the self-references of a row names; null if the file has none.</summary>
    public long? FindParent(FileRow row, int reference) =>
        RepeatedKeys.HashOf(row, _table.SelfReferences[reference].Columns) is { } hash ? Find(hash, reference).Id : null;

    private void Append(FileRow row)
    {
        var values = row.Values.OrderBy(static one => one.Position);
        var bytes = RowCodec.Encode([.. values.Select(static one => new ColumnValue(one.Position, one.Value, KeepsNull: true))]);
        var id = _space.Reserve(s_nodeBytes + bytes.Length);
        this[id] = new(row.Line, bytes.Length);
        _space.WriteBytes(id + s_nodeBytes, bytes);
    }

    private void Register(long id, bool mayRepeat)
    {
        var row = RowOf(id, this[id]);
        if (mayRepeat && AddUnlessKnown(id, RepeatedKeys.HashOf(row, _table.Key), index: -1) is { } first)
        {
            this[first] = this[first] with { IsRepeated = true };
            return;
        }

        foreach (var (index, reference) in _table.SelfReferences.Index())
        {
            AddUnlessKnown(id, RepeatedKeys.HashOf(row, reference.Referenced), index);
        }
    }

    // Returns the row that has the hash already.
    private long? AddUnlessKnown(long id, ulong? values, int index)
    {
        if (values is not { } hash)
        {
            return null;
        }

        var (known, position) = Find(hash, index);
        if (known is null)
        {
            _space.Write(position, new Slot(Salted(hash, index), id + 1));
        }

        return known;
    }

    // Returns the row with a hash, or the position of the free slot for it.
    private (long? Id, long Position) Find(ulong hash, int index)
    {
        hash = Salted(hash, index);
        for (var at = (long)Math.BigMul(hash, (ulong)_slots, out _); ; at = (at + 1) % _slots)
        {
            var position = _slotsStart + (at * s_slotBytes);
            var slot = _space.Read<Slot>(position);
            if (slot.IdPlusOne == 0 || slot.Hash == hash)
            {
                return (slot.IdPlusOne == 0 ? null : slot.IdPlusOne - 1, position);
            }
        }
    }

    private static ulong Salted(ulong hash, int index) => hash + ((ulong)(index + 1) * 0x9E3779B97F4A7C15);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Slot(ulong Hash, long IdPlusOne);
}
