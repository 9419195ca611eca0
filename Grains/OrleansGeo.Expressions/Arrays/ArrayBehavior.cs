namespace OrleansGeo.Expressions;

/// <summary>Arrays are compared element by element. Here a null equals a null, and is greater than all other values.</summary>
internal sealed class ArrayBehavior(TypeBehavior element) : TypeBehavior
{
    public static int CompareElements(TypeBehavior element, SqlValue left, SqlValue right) =>
        left.IsNull || right.IsNull ? left.IsNull.CompareTo(right.IsNull) : element.Compare(left, right);

    public override int Compare(SqlValue left, SqlValue right)
    {
        var (a, b) = (left.AsArray, right.AsArray);
        for (var i = 0; i < a.Length && i < b.Length; i++)
        {
            if (CompareElements(element, a[i], b[i]) is not 0 and var order)
            {
                return order;
            }
        }

        return a.Length.CompareTo(b.Length);
    }

    public override int Hash(SqlValue value) =>
        value.AsArray.Aggregate(0, (hash, item) => HashCode.Combine(hash, item.IsNull ? 0 : element.Hash(item)));

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var work = 0L;
        return SqlValue.Array([.. ArrayText.Parse(text).Select(item =>
        {
            // A short text such as 1e100000 can be a large value.
            var value = item is null ? default : element.Parse(item, context);
            work += value.WorkBytes;
            return work <= ValueLimits.StepsMax / 4 ? value : throw ValueLimits.TooManySteps("reading an array");
        })]);
    }

    public override string Format(SqlValue value) =>
        ArrayText.Format(value.AsArray.Select(item => item.IsNull ? null : element.Format(item)));
}
