namespace OrleansGeo.Expressions;

/// <summary>The labels of one enum. Keys have them in the order of code points, and SQL in that of the definition.</summary>
internal sealed class EnumBehavior(EnumType definition) : StringBehavior
{
    public override TypeCategory Category => TypeCategory.Enum;

    public override int Length => 4;

    public override DatumType Storage => DatumType.String;

    public override bool KeepsOrder => false;

    public override bool HasUnorderedKeys => true;

    private Dictionary<string, int> Positions => field ??= definition.Labels.Distinct(StringComparer.Ordinal).Index()
        .ToDictionary(static one => one.Item, static one => one.Index, StringComparer.Ordinal);

    public override int Compare(SqlValue left, SqlValue right)
    {
        var order = left.AsText == right.AsText ? 0 : OrderPrefix(left).CompareTo(OrderPrefix(right));
        return order != 0 ? order : string.CompareOrdinal(left.AsText, right.AsText);
    }

    // A stale read on a node that lacks the newest labels can find one. It comes last.
    public override ulong OrderPrefix(SqlValue value) => (ulong)Positions.GetValueOrDefault(value.AsText, int.MaxValue);

    public override SqlValue Parse(string text, EvaluationContext context) => SqlValue.Text(Checked(text));

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => SqlValue.Text(value.AsString());

    public override bool HasLimits(SqlType type) => true;

    public override Datum Respell(Datum value, StoredType column) => Datum.FromString(Checked(value.AsString()));

    public override bool Holds(SqlType type, SqlType other) => other.Enum is { } earlier && definition.Extends(earlier);

    private string Checked(string label)
    {
        if (!Positions.ContainsKey(label))
        {
            throw new SqlException(
                SqlStates.InvalidTextRepresentation,
                $"invalid input value for enum {definition.Identity.Display}: \"{ValueLimits.Excerpt(label)}\"");
        }

        return label;
    }
}
