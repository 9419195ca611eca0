namespace OrleansGeo.Primitives;

/// <summary>Appends a row of <see cref="RowCodec"/> whose fields are encoded already.</summary>
public struct RowFieldWriter
{
    private readonly CodecWriter _output;
    private int _previousId = -1;

    /// <summary>Begins a row.</summary>
    /// <param name="output">The buffer.</param>
    /// <param name="format">The first byte of the row from which the fields come.</param>
    /// <param name="count">The number of fields that are not empty.</param>
    public RowFieldWriter(CodecWriter output, byte format, int count)
    {
        _output = output;
        output.WriteByte(format);
        output.WriteUInt64((ulong)count);
    }

    /// <summary>Adds a field, unless it is empty. The ids must ascend.</summary>
    public void Add(int id, ReadOnlySpan<byte> field)
    {
        if (!field.IsEmpty)
        {
            _output.WriteUInt64((ulong)(id - _previousId - 1));
            _output.WriteRaw(field);
            _previousId = id;
        }
    }
}
