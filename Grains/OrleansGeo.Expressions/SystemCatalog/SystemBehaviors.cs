using System.Buffers;
using System.Globalization;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>An unsigned number of 32 bits. As in PostgreSQL, a negative integer stands for the number with the same bits.</summary>
internal class OidBehavior(SqlType type) : TypeBehavior
{
    public override TypeCategory Category => type.Kind == TypeKind.Xid ? TypeCategory.Other : TypeCategory.Number;

    public override int Length => 4;

    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override int Hash(SqlValue value) => (int)value.AsInt64;

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        if (!long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number))
        {
            throw InvalidText(type.Name, text);
        }

        if (number is < int.MinValue or > uint.MaxValue)
        {
            throw new SqlException(SqlStates.NumericOutOfRange, $"value \"{number}\" is out of range for type {type.Name}");
        }

        return SqlValue.Int64((uint)number);
    }

    public override string Format(SqlValue value, EvaluationContext context) => value.AsInt64.ToString(CultureInfo.InvariantCulture);

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => FromOid(reader.Read<uint>(), context);

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteNumber((int)value.AsInt64);

    public virtual SqlValue FromOid(long oid, EvaluationContext context) => SqlValue.Int64(oid);
}

/// <summary>The type oid itself. Unlike the types that name objects, a column can have it.</summary>
internal sealed class PlainOidBehavior() : OidBehavior(new(TypeKind.Oid))
{
    public override DatumType Storage => DatumType.Int64;

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => SqlValue.Int64(value.AsInt64());

    public override Datum? ToStored(SqlValue value, StoredType column) => Datum.FromInt64(value.AsInt64);

    public override bool HasLimits(SqlType type) => true;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context)
    {
        SqlException.ThrowIf(value.AsInt64() is < 0 or > uint.MaxValue, SqlStates.NumericOutOfRange, "oid out of range");
        return value;
    }
}

/// <summary>An oid whose text is the name of its object. The oid 0 is a hyphen, and one without an object stays a number.</summary>
internal abstract class NamedOidBehavior(SqlType type) : OidBehavior(type)
{
    public sealed override SqlValue Parse(string text, EvaluationContext context) =>
        text == "-" || (context.NeedsOnlyTypes && this is RegClassBehavior) ? SqlValue.Int64(0)
        : text.Length > 0 && text.All(char.IsAsciiDigit) ? FromOid(base.Parse(text, context).AsInt64, context)
        : Find(text, context);

    public sealed override string Format(SqlValue value, EvaluationContext context) =>
        value.AsInt64 == 0 ? "-" : NameOf(value) ?? base.Format(value, context);

    protected abstract SqlValue Find(string text, EvaluationContext context);

    protected abstract string? NameOf(SqlValue value);
}

/// <summary>Names of relations change, and not every context has a catalog. So the value keeps the name.</summary>
internal sealed class RegClassBehavior() : NamedOidBehavior(SqlType.RegClass)
{
    public override SqlValue FromOid(long oid, EvaluationContext context) =>
        CatalogFunctions.CatalogOf(context).NameOfRelation(oid) is { } name ? SqlValue.Object(name, oid) : SqlValue.Int64(oid);

    public override void Encode(CodecWriter writer, SqlValue value)
    {
        writer.WriteUtf16(SqlType.RegClass.Format(value));
        writer.WriteInt64(value.AsInt64);
    }

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Object(reader.ReadUtf16(), reader.ReadInt64());

    protected override SqlValue Find(string text, EvaluationContext context)
    {
        if (CatalogFunctions.CatalogOf(context).FindRelation(text) is { } oid)
        {
            return FromOid(oid, context);
        }

        var name = ValueLimits.Excerpt(text);
        throw name.StartsWith("pg_", StringComparison.Ordinal) ? SqlException.Unsupported($"the system table {name}")
            : new SqlException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist");
    }

    protected override string? NameOf(SqlValue value) => value.Reference as string;
}

/// <summary>The value keeps the name of a schema that is not built in, as a regclass does.</summary>
internal sealed class RegNamespaceBehavior() : NamedOidBehavior(SqlType.RegNamespace)
{
    public override SqlValue FromOid(long oid, EvaluationContext context) =>
        SchemasOf(context).FirstOrDefault(one => one.Oid == oid) is { } found ? ValueOf(found) : SqlValue.Int64(oid);

    // Nodes that know only the built-in schemas read the oid alone.
    public override void Encode(CodecWriter writer, SqlValue value)
    {
        writer.WriteInt64(value.Reference is string ? ~value.AsInt64 : value.AsInt64);
        if (value.Reference is string name)
        {
            writer.WriteUtf16(name);
        }
    }

    public override SqlValue Decode(ref CodecReader reader) =>
        reader.ReadInt64() is var oid && oid < 0 ? SqlValue.Object(reader.ReadUtf16(), ~oid) : SqlValue.Int64(oid);

    /// <summary>Returns the schema that a text names; null if there is none.</summary>
    public static SqlValue TryFind(string text, EvaluationContext context)
    {
        if (SearchPath.TrySplit(text) is not [var name])
        {
            throw new SqlException(SqlStates.InvalidName, "invalid name syntax");
        }

        return SchemasOf(context, name).FirstOrDefault(one => one.Name == name) is { } found ? ValueOf(found) : SqlValue.Null;
    }

    protected override SqlValue Find(string text, EvaluationContext context) => TryFind(text, context) switch
    {
        { IsNull: false } found => found,
        _ when text.StartsWith("pg_", StringComparison.Ordinal) =>
            throw SqlException.Unsupported($"the oid of the schema {ValueLimits.Excerpt(text)}"),
        _ => throw new SqlException(SqlStates.UndefinedSchema, $"schema \"{ValueLimits.Excerpt(text)}\" does not exist"),
    };

    protected override string? NameOf(SqlValue value) =>
        value.Reference as string ?? BuiltInObjects.Schemas.FirstOrDefault(one => one.Oid == value.AsInt64)?.Name;

    // A plan for all sessions must not assume that public exists.
    private static IReadOnlyList<BuiltInObject> SchemasOf(EvaluationContext context, string? wanted = null)
    {
        if (context.Catalog is null && wanted == QualifiedNames.Public && context.ParameterCasts is not null)
        {
            throw SqlException.Unsupported("the oid of public in this place");
        }

        return context.Catalog?.Schemas ?? BuiltInObjects.Schemas;
    }

    private static SqlValue ValueOf(BuiltInObject schema) =>
        BuiltInObjects.Schemas.Contains(schema) ? SqlValue.Int64(schema.Oid) : SqlValue.Object(Identifiers.Quote(schema.Name), schema.Oid);
}

/// <summary>A text that is cut after the last character that fits into some bytes of UTF-8.</summary>
internal abstract class ShortTextBehavior(int bytesMax) : StringBehavior
{
    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var (chars, bytes) = (0, 0);
        foreach (var next in text.EnumerateRunes())
        {
            if ((bytes += next.Utf8SequenceLength) > bytesMax)
            {
                break;
            }

            chars += next.Utf16SequenceLength;
        }

        return base.Parse(text[..chars], context);
    }
}

internal sealed class NameBehavior() : ShortTextBehavior(Identifiers.BytesMax)
{
    /// <summary>A name is an array of bytes that begins at 0, and is filled with zeros.</summary>
    public static ScalarFunction Subscript { get; } = new(
        "name_subscript", [SqlType.Identifier, SqlType.Integer], SqlType.Letter, FunctionTraits.None,
        static _ => static call => call[1].AsInt64 is >= 0 and <= Identifiers.BytesMax and var at
            ? SqlType.Letter.Parse($"{(char)Encoding.UTF8.GetBytes(call[0].AsText).ElementAtOrDefault((int)at)}", call.Context)
            : default);

    public override TypeCategory Category => TypeCategory.String;

    public override int Length => Identifiers.BytesMax + 1;

    public override long CollationOid => BuiltInObjects.CCollationOid;

    public override DatumType Storage => DatumType.String;

    public override bool HasLimits(SqlType type) => true;
}

internal sealed class LetterBehavior : StringBehavior
{
    public override char CategoryLetter => 'Z';

    public override int Length => 1;

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var isOctal = text is ['\\', >= '0' and <= '7', >= '0' and <= '7', >= '0' and <= '7'];
        var code = isOctal ? Convert.ToInt32(text[1..], fromBase: 8) : text.FirstOrDefault();
        SqlException.UnsupportedIf(code > 0x7F, "a \"char\" outside of ASCII");
        return SqlValue.Text(code == 0 ? "" : $"{(char)code}");
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) =>
        SqlValue.Text(reader.Take(1) is [not 0] letter ? WireReader.Text(letter) : "");

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteNumber((byte)value.AsText.FirstOrDefault());
}

internal sealed class VoidBehavior() : ShortTextBehavior(bytesMax: 0)
{
    public override char CategoryLetter => 'P';

    public override int Length => 4;
}

/// <summary>See <see cref="SqlType.IsVector"/>.</summary>
internal sealed class VectorBehavior(SqlType type, TypeBehavior element) : ArrayBehavior(type, element)
{
    public override char StorageStrategy => 'p';

    public override DatumType Storage => DatumType.None;

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var items = text.Split(' ', ValueLimits.ArrayLengthMax + 1, StringSplitOptions.RemoveEmptyEntries);
        ValueLimits.CheckArrayLength(items.Length);
        return SqlValue.Array(Array.ConvertAll(items, item => Element.Parse(item, context)));
    }

    public override string Format(SqlValue value, EvaluationContext context) =>
        string.Join(' ', value.AsArray.Select(item => Element.Format(item, context)));
}
