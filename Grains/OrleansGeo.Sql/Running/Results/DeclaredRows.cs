using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The rows of a DECLARE, as exact values. Only a FETCH knows their format, and the settings that decide their texts.
/// </summary>
internal sealed class DeclaredRows(ResultShape shape, SettingsUsed settings) : IDivisibleRows
{
    private const int RowOverheadBytes = 32;

    private readonly ImmutableArray<ImmutableArray<byte>>.Builder _rows = ImmutableArray.CreateBuilder<ImmutableArray<byte>>();
    private readonly CodecWriter _writer = new();

    public int Count { get; private set; }

    /// <summary>Reads one of the rows.</summary>
    public static SqlValue[] Decode(ReadOnlySpan<byte> row, SqlType[] types)
    {
        var reader = new CodecReader(row);
        var values = new SqlValue[types.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = Read(ref reader, types[i]);
        }

        return values;
    }

    public long Add(SqlValue[] row)
    {
        _writer.Clear();
        for (var i = 0; i < shape.Types.Length; i++)
        {
            Write(shape.Types[i], row[i]);
        }

        Count++;
        _rows.Add([.. _writer.Written]);
        return _writer.Length + RowOverheadBytes;
    }

    public SqlResult TakePiece() => ToResult();

    public SqlResult ToResult() => new(shape.ForConnections, [])
    {
        Encoded = new(_rows.DrainToImmutable(), Copy: null),
        Subject = CursorSettings.NamesOf(settings),
    };

    private static SqlValue Read(ref CodecReader reader, SqlType type)
    {
        if (!type.HasRecords)
        {
            return reader.ReadValue(type);
        }

        if (reader.ReadInt32() is not (>= 0 and var count))
        {
            return SqlValue.Null;
        }

        var (types, values) = (new SqlType[count], new SqlValue[count]);
        for (var i = 0; i < count; i++)
        {
            types[i] = type.Element ?? TypeNames.ForOutput(reader.ReadInt32());
            values[i] = Read(ref reader, types[i]);
        }

        return type.Element is not null ? SqlValue.Array(values)
            : RecordValue.Create(new([.. types.Select(static one => new RecordField("", one))]), values);
    }

    // A record has no form between nodes. Its output needs only the types of its fields.
    private void Write(SqlType type, SqlValue value)
    {
        if (!type.HasRecords)
        {
            _writer.WriteValue(type, value);
        }
        else if (value.IsNull)
        {
            _writer.WriteInt32(-1);
        }
        else if (type.Element is { } element)
        {
            _writer.WriteInt32(value.AsArray.Length);
            Array.ForEach(value.AsArray, item => Write(element, item));
        }
        else
        {
            _writer.WriteInt32(RecordValue.Of(value).Values.Length);
            foreach (var (field, item) in RecordValue.Of(value).Members)
            {
                _writer.WriteInt32(TypeNames.Oid(field.Type));
                Write(field.Type, item);
            }
        }
    }
}
