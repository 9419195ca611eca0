using System.Runtime.CompilerServices;
using System.Text;
using OrleansGeo.Expressions;
using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>
/// Reads some columns of one stored row or index entry at a time. It decodes only those that are asked for, and reuses its buffers. Its
/// methods throw <see cref="CodecException"/> for bytes that are not a row. Pure.
/// </summary>
internal sealed class StoredColumns
{
    // Short texts, such as a status, repeat. A row whose text is in the cache needs no new string.
    private const int CachedTexts = 64;
    private const int CachedTextBytesMax = 32;

    private readonly ImmutableArray<ColumnSource> _sources;
    private readonly int[] _ids;
    private readonly int[] _fieldOf;
    private readonly Range[] _fields;
    private readonly Datum[] _keyValues;
    private readonly CodecWriter _key = new(0);
    private readonly CodecWriter _value = new(0);
    private readonly CodecWriter _unescaped = new(0);
    private ColumnBatch? _batch;
    private ByteColumn?[] _batchFields = [];
    private int _position;
    private string?[]? _texts;
    private bool _isKeyEscaped;
    private bool _isKeyDecoded;
    private bool _areFieldsFound;

    public StoredColumns(ImmutableArray<ColumnSource> sources)
    {
        _sources = sources;
        _ids = IdsOf(sources);
        _fieldOf = new int[sources.Length];
        var keyValues = 0;
        for (var slot = 0; slot < sources.Length; slot++)
        {
            (_fieldOf[slot], keyValues) = (Array.IndexOf(_ids, sources[slot].Id), Math.Max(keyValues, sources[slot].KeyPosition + 1));
        }

        (_fields, _keyValues) = (new Range[_ids.Length], new Datum[keyValues]);
    }

    /// <summary>Continues with another row.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="value">Its stored value.</param>
    /// <param name="isEscaped">Whether the key has the form of <see cref="EscapedBytes"/>.</param>
    public void Load(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isEscaped = false)
    {
        (_batch, _isKeyEscaped, _isKeyDecoded, _areFieldsFound) = (null, isEscaped, false, false);
        if (_ids.Length > 0)
        {
            _value.Clear();
            _value.WriteRaw(value);
        }

        if (_keyValues.Length > 0)
        {
            _key.Clear();
            _key.WriteRaw(key);
        }
    }

    /// <summary>Continues with the row of a scan.</summary>
    public void Load(in ScannedRow row)
    {
        if (row.Batch is not { } batch)
        {
            Load(row.EscapedKey, row.Stored, isEscaped: true);
            return;
        }

        if (batch != _batch)
        {
            (_batch, _batchFields) = (batch, Array.ConvertAll(_ids, batch.FieldsOf));
        }

        (_position, _isKeyDecoded) = (row.Position, false);
    }

    /// <summary>Returns the value of the source at a position.</summary>
    public Datum Read(int slot) => Read(slot, FieldOf(slot));

    /// <summary>Returns the function that gives the value of a source as SQL sees it. The most frequent types need no Datum.</summary>
    public Evaluator ReaderOf(int slot, StoredType type) => type.Sql switch
    {
        { IsInteger: true } => (_, context) => FieldOf(slot) switch
        {
            [(byte)DatumType.Int64, .. var number] => SqlValue.Int64(new CodecReader(number).ReadInt64()),
            [] when _sources[slot].KeyPosition is >= 0 and var position && KeyValue(position).Type == DatumType.Int64 =>
                SqlValue.Int64(KeyValue(position).AsInt64()),
            _ => ReadAny(slot, type, context),
        },
        { Kind: TypeKind.Text or TypeKind.VarChar or TypeKind.Enum } => (_, context) =>
            FieldOf(slot) is [(byte)DatumType.String, ..] field ? SqlValue.Text(TextOf(field)) : ReadAny(slot, type, context),
        { Kind: TypeKind.Numeric, Scale: var declared } => (_, context) =>
            RowFields.TryReadDecimal(FieldOf(slot), out var digits, out var scale)
            && scale <= Numeric.SmallScaleMax && scale == (declared ?? scale)
                ? Numeric.Small(digits, scale)
                : ReadAny(slot, type, context),
        { Kind: TypeKind.Date } => (_, context) =>
            RowFields.TryReadDate(FieldOf(slot), out var day) ? SqlValue.Int64(StoredScalars.DaysOf(day)) : ReadAny(slot, type, context),
        _ => (_, context) => ReadAny(slot, type, context),
    };

    /// <summary>Returns the row with only the columns of the sources. The bytes are in <paramref name="buffer"/>.</summary>
    public ReadOnlySpan<byte> Project(CodecWriter buffer)
    {
        buffer.Clear();
        if (_ids.Length == 0)
        {
            RowCodec.Encode(buffer, []);
        }
        else if (_batch is not null)
        {
            _batch.ValueAt(_position, _ids, _batchFields, buffer);
        }
        else
        {
            RowCodec.EncodeFields(buffer, _value.Written, _ids, Fields());
        }

        return buffer.Written;
    }

    private static int[] IdsOf(ImmutableArray<ColumnSource> sources)
    {
        var ids = new List<int>(sources.Length);
        foreach (var source in sources)
        {
            if (source.Id > 0 && ids.BinarySearch(source.Id) is < 0 and var place)
            {
                ids.Insert(~place, source.Id);
            }
        }

        return [.. ids];
    }

    // The readers are faster without its large frame.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private SqlValue ReadAny(int slot, StoredType type, EvaluationContext context) => type.ToSql(Read(slot), context);

    private Datum Read(int slot, ReadOnlySpan<byte> field) => field switch
    {
        [(byte)DatumType.String, ..] => Datum.FromString(TextOf(field)),
        [_, ..] => RowCodec.ReadField(field),
        _ => _sources[slot].KeyPosition is >= 0 and var position ? KeyValue(position) : _sources[slot].Missing,
    };

    private string TextOf(ReadOnlySpan<byte> field)
    {
        if (RowCodec.TextOfField(field) is not { Length: > 0 and <= CachedTextBytesMax } utf8)
        {
            return new CodecReader(field[1..]).ReadString();
        }

        ref var cached = ref (_texts ??= new string[CachedTexts])[((7 * utf8.Length) + (3 * utf8[0]) + utf8[^1]) % CachedTexts];
        return cached is not null && Ascii.Equals(utf8, cached) ? cached : cached = new CodecReader(field[1..]).ReadString();
    }

    private Range[] Fields()
    {
        if (!_areFieldsFound)
        {
            RowCodec.FindFields(_value.Written, _ids, _fields);
            _areFieldsFound = true;
        }

        return _fields;
    }

    private ReadOnlySpan<byte> FieldOf(int slot) => _fieldOf[slot] is not (>= 0 and var field) ? []
        : _batch is null ? _value.Written[Fields()[field]]
        : _batchFields[field] is { } column ? column[_position] : [];

    private ref readonly Datum KeyValue(int position)
    {
        if (!_isKeyDecoded)
        {
            // The values follow the byte of the key space, the partition and the index.
            var rest = (_batch is not null ? _batch.KeyAt(_position, _key)
                : _isKeyEscaped ? EscapedBytes.Unescaped(_key.Written, _unescaped) : _key.Written)[1..];
            KeyEncoding.DecodeUnsigned(ref rest, out _);
            KeyEncoding.DecodeUnsigned(ref rest, out _);
            for (var i = 0; i < _keyValues.Length; i++)
            {
                PartOrder.Decode(ref rest, out _keyValues[i]);
            }

            _isKeyDecoded = true;
        }

        return ref _keyValues[position];
    }
}
