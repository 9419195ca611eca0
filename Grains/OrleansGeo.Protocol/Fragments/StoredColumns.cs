using System.Text;
using OrleansGeo.Expressions;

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
    private Datum[]? _texts;
    private bool _isKeyDecoded;
    private bool _areFieldsFound;

    public StoredColumns(ImmutableArray<ColumnSource> sources)
    {
        _sources = sources;
        _ids = [.. sources.Select(static source => source.Id).Where(static id => id > 0).Distinct().Order()];
        _fieldOf = [.. sources.Select(source => Array.IndexOf(_ids, source.Id))];
        _fields = new Range[_ids.Length];
        _keyValues = new Datum[sources.IsEmpty ? 0 : 1 + sources.Max(static source => source.KeyPosition)];
    }

    /// <summary>Continues with another row.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="value">Its stored value.</param>
    /// <param name="isEscaped">Whether the key has the form of <see cref="EscapedBytes"/>.</param>
    public void Load(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isEscaped = false)
    {
        (_isKeyDecoded, _areFieldsFound) = (false, false);
        if (_ids.Length > 0)
        {
            _value.Clear();
            _value.WriteRaw(value);
        }

        if (_keyValues.Length > 0 && isEscaped)
        {
            EscapedBytes.Unescape(key, _key);
        }
        else if (_keyValues.Length > 0)
        {
            _key.Clear();
            _key.WriteRaw(key);
        }
    }

    /// <summary>Returns the value of the source at a position.</summary>
    public Datum Read(int slot) => FieldOf(slot) is { IsEmpty: false } field ? ValueOf(field)
        : _sources[slot].KeyPosition is >= 0 and var position ? KeyValue(position)
        : _sources[slot].Missing;

    /// <summary>Returns the function that gives the value of a source as SQL sees it.</summary>
    public Evaluator ReaderOf(int slot, StoredType type) => type.Sql switch
    {
        // The most frequent types are read without a Datum.
        { IsInteger: true } => (_, context) => FieldOf(slot) is [(byte)DatumType.Int64, .. var number]
            ? SqlValue.Int64(new CodecReader(number).ReadInt64())
            : type.ToSql(Read(slot), context),
        { Kind: TypeKind.Text or TypeKind.VarChar } => (_, context) => FieldOf(slot) is [(byte)DatumType.String, ..] field
            ? SqlValue.Text(TextOf(field))
            : type.ToSql(Read(slot), context),
        _ => (_, context) => type.ToSql(Read(slot), context),
    };

    /// <summary>Returns the row with only the columns of the sources. The bytes are in <paramref name="buffer"/>.</summary>
    public ReadOnlySpan<byte> Project(CodecWriter buffer)
    {
        buffer.Clear();
        if (_ids.Length == 0)
        {
            RowCodec.Encode(buffer, []);
        }
        else
        {
            RowCodec.EncodeFields(buffer, _value.Written, _ids, Fields());
        }

        return buffer.Written;
    }

    private Datum ValueOf(ReadOnlySpan<byte> field) =>
        RowCodec.TextOfField(field) is { Length: > 0 and <= CachedTextBytesMax } utf8 ? Cached(field, utf8) : RowCodec.ReadField(field);

    private string TextOf(ReadOnlySpan<byte> field) => RowCodec.TextOfField(field) is { Length: > 0 and <= CachedTextBytesMax } utf8
        ? Cached(field, utf8).AsString()
        : RowCodec.ReadField(field).AsString();

    private ref readonly Datum Cached(ReadOnlySpan<byte> field, ReadOnlySpan<byte> utf8)
    {
        ref var cached = ref (_texts ??= new Datum[CachedTexts])[((7 * utf8.Length) + (3 * utf8[0]) + utf8[^1]) % CachedTexts];
        if (cached.IsNull || !Ascii.Equals(utf8, cached.AsString()))
        {
            cached = RowCodec.ReadField(field);
        }

        return ref cached;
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

    private ReadOnlySpan<byte> FieldOf(int slot) => _fieldOf[slot] is >= 0 and var field ? _value.Written[Fields()[field]] : [];

    private Datum KeyValue(int position)
    {
        if (!_isKeyDecoded)
        {
            // The values follow the byte of the key space, the partition and the index.
            var rest = _key.Written[1..];
            KeyEncoding.DecodeUnsigned(ref rest, out _);
            KeyEncoding.DecodeUnsigned(ref rest, out _);
            for (var i = 0; i < _keyValues.Length; i++)
            {
                PartOrder.Decode(ref rest, out _keyValues[i]);
            }

            _isKeyDecoded = true;
        }

        return _keyValues[position];
    }
}
