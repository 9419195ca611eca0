using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>An unsigned number of 32 bits. As in PostgreSQL, a negative integer stands for the number with the same bits.</summary>
internal class OidBehavior(SqlType type) : TypeBehavior
{
    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override int Hash(SqlValue value) => (int)value.AsInt64;

    public override SqlValue Parse(string text, EvaluationContext context) =>
        !long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? throw InvalidText(type.Name, text)
        : number is >= int.MinValue and <= uint.MaxValue ? SqlValue.Int64((uint)number)
        : throw new SqlException(SqlStates.NumericOutOfRange, $"value \"{number}\" is out of range for type {type.Name}");

    public override string Format(SqlValue value) => value.AsInt64.ToString(CultureInfo.InvariantCulture);
}

/// <summary>An oid whose text is the name of its object. The oid 0 is a hyphen, and one without an object stays a number.</summary>
internal abstract class NamedOidBehavior(SqlType type) : OidBehavior(type)
{
    public sealed override SqlValue Parse(string text, EvaluationContext context) => text == "-" ? SqlValue.Int64(0)
        : text.Length > 0 && text.All(char.IsAsciiDigit) ? FromOid(base.Parse(text, context).AsInt64, context)
        : Find(text, context);

    public sealed override string Format(SqlValue value) => value.AsInt64 == 0 ? "-" : NameOf(value) ?? base.Format(value);

    public virtual SqlValue FromOid(long oid, EvaluationContext context) => SqlValue.Int64(oid);

    protected abstract SqlValue Find(string text, EvaluationContext context);

    protected abstract string? NameOf(SqlValue value);
}

/// <summary>Names of relations change, and a value is formatted without a context. So the value keeps the name.</summary>
internal sealed class RegClassBehavior() : NamedOidBehavior(SqlType.RegClass)
{
    public override SqlValue FromOid(long oid, EvaluationContext context) =>
        CatalogFunctions.CatalogOf(context).NameOfRelation(oid) is { } name ? SqlValue.Object(name, oid) : SqlValue.Int64(oid);

    protected override SqlValue Find(string text, EvaluationContext context) =>
        CatalogFunctions.CatalogOf(context).FindRelation(text) is { } oid ? FromOid(oid, context)
        : throw new SqlException(SqlStates.UndefinedTable, $"relation \"{ValueLimits.Excerpt(text)}\" does not exist");

    protected override string? NameOf(SqlValue value) => value.Reference as string;
}

/// <summary>An oid of a fixed list of objects, whose names need no quotes.</summary>
internal sealed class ListedOidBehavior(SqlType type, ImmutableArray<BuiltInObject> objects, string kind, string missingState)
    : NamedOidBehavior(type)
{
    protected override SqlValue Find(string text, EvaluationContext context)
    {
        var name = text.Trim() is ['"', .. var quoted, '"'] ? quoted : text.Trim().ToLowerInvariant();
        return objects.FirstOrDefault(one => one.Name == name) is { } found ? SqlValue.Int64(found.Oid)
            : throw new SqlException(missingState, $"{kind} \"{ValueLimits.Excerpt(name)}\" does not exist");
    }

    protected override string? NameOf(SqlValue value) => objects.FirstOrDefault(one => one.Oid == value.AsInt64)?.Name;
}

/// <summary>A text that is cut after the last character that fits into some bytes of UTF-8.</summary>
internal sealed class ShortTextBehavior(int bytesMax) : TypeBehavior
{
    private readonly TextBehavior _text = new(isPadded: false);

    public override int Compare(SqlValue left, SqlValue right) => _text.Compare(left, right);

    public override int Hash(SqlValue value) => _text.Hash(value);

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

        return _text.Parse(text[..chars], context);
    }

    public override string Format(SqlValue value) => value.AsText;
}

/// <summary>See <see cref="SqlType.IsVector"/>.</summary>
internal sealed class VectorBehavior(TypeBehavior element) : TypeBehavior
{
    private readonly ArrayBehavior _array = new(element);

    public override int Compare(SqlValue left, SqlValue right) => _array.Compare(left, right);

    public override int Hash(SqlValue value) => _array.Hash(value);

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var items = text.Split(' ', ValueLimits.ArrayLengthMax + 1, StringSplitOptions.RemoveEmptyEntries);
        ValueLimits.CheckArrayLength(items.Length);
        return SqlValue.Array(Array.ConvertAll(items, item => element.Parse(item, context)));
    }

    public override string Format(SqlValue value) => string.Join(' ', value.AsArray.Select(element.Format));
}
