namespace OrleansGeo.Expressions;

/// <summary>The order, the equality and the containment of JSON values. Numbers are compared by their value.</summary>
internal static class JsonOrder
{
    // The cost of comparing two nodes, in the unit of ValueLimits.StepsMax.
    private const long StepsPerNode = 32;

    public static int Compare(string left, string right) => SqlType.Text.Compare(SqlValue.Text(left), SqlValue.Text(right));

    /// <summary>In PostgreSQL, an empty array at the top comes before all scalars.</summary>
    public static int Compare(Jsonb left, Jsonb right) =>
        (left.IsScalar && right is { Kind: JsonKind.Array, Items: [] }) ? 1
        : (right.IsScalar && left is { Kind: JsonKind.Array, Items: [] }) ? -1
        : CompareNodes(left, right);

    public static int Hash(Jsonb value) => value.Kind switch
    {
        JsonKind.String => StringComparer.Ordinal.GetHashCode(value.Text),
        JsonKind.Number => value.Number.HashOfNumber(),
        _ => value.Items.Select(Hash).Concat(value.Keys.Select(StringComparer.Ordinal.GetHashCode))
            .Aggregate((int)value.Kind, HashCode.Combine),
    };

    /// <summary>The operator <c>@&gt;</c>. Only at the top does an array contain a bare scalar.</summary>
    public static bool Contains(Jsonb whole, Jsonb part, EvaluationContext context)
    {
        var workMax = context.WorkBytes + context.EvaluationBytesMax;
        return whole.Kind == JsonKind.Array && part.IsScalar ? HasElement(whole, part) : Has(whole, part);

        bool Has(Jsonb outer, Jsonb inner)
        {
            context.WorkBytes += StepsPerNode + StepsOf(outer) + StepsOf(inner);
            if (context.WorkBytes > workMax)
            {
                throw ValueLimits.TooManySteps("the containment of JSON");
            }

            return outer.Kind == inner.Kind && inner.Kind switch
            {
                JsonKind.Object => HasMembers(outer, inner),
                JsonKind.Array => HasElements(outer, inner),
                _ => CompareNodes(outer, inner) == 0,
            };
        }

        static long StepsOf(Jsonb node) => node.IsScalar ? (node.Bytes - Jsonb.NodeBytes) / (node.Kind == JsonKind.Number ? 2 : 16) : 0;

        bool HasMembers(Jsonb outer, Jsonb inner) =>
            inner.Members.All(member => outer.Member(member.Key) is { } own && Has(own, member.Value));

        bool HasElements(Jsonb outer, Jsonb inner) => inner.Items.All(element => HasElement(outer, element));

        bool HasElement(Jsonb outer, Jsonb element) => outer.Items.Any(own => Has(own, element));
    }

    private static int CompareNodes(Jsonb left, Jsonb right)
    {
        var order = left.Kind != right.Kind ? left.Kind - right.Kind
            : left.Kind == JsonKind.String ? Compare(left.Text, right.Text)
            : left.Kind == JsonKind.Number ? left.Number.CompareTo(right.Number)
            : left.Items.Length - right.Items.Length;
        for (var i = 0; order == 0 && i < left.Items.Length; i++)
        {
            order = left.Kind == JsonKind.Object ? Compare(left.Keys[i], right.Keys[i]) : 0;
            order = order != 0 ? order : CompareNodes(left.Items[i], right.Items[i]);
        }

        return order;
    }
}
