using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>
/// Follows paths into JSON values, and builds changed values. A step of a path is a text: a key, or the index in an array.
/// </summary>
internal static class JsonEdits
{
    public static Jsonb? Find(Jsonb root, IEnumerable<SqlValue> path)
    {
        Jsonb? node = root;
        foreach (var step in path)
        {
            node = step.IsNull || node is null ? null
                : node.Kind != JsonKind.Array ? node.Member(step.AsText)
                : IndexOf(step.AsText) is { } index ? node.Element(index) : null;
        }

        return node;
    }

    /// <summary>Merges two objects. All other values are joined as arrays.</summary>
    public static Jsonb Concatenate(Jsonb left, Jsonb right) => left.Kind == JsonKind.Object && right.Kind == JsonKind.Object
        ? Jsonb.OfMembers(left.Members.Concat(right.Members))
        : Jsonb.OfElements([.. ElementsOf(left), .. ElementsOf(right)]);

    /// <summary>Removes the members of an object with these keys, or the strings of an array that equal them.</summary>
    public static Jsonb RemoveKeys(Jsonb root, IEnumerable<string> keys)
    {
        var removed = keys.ToHashSet(StringComparer.Ordinal);
        return Container(root, "delete from").Kind == JsonKind.Object
            ? Jsonb.OfMembers(root.Members.Where(member => !removed.Contains(member.Key)))
            : Jsonb.OfElements(root.Items.Where(element => element.Kind != JsonKind.String || !removed.Contains(element.Text)));
    }

    public static Jsonb RemoveAt(Jsonb root, long index)
    {
        if (Container(root, "delete from").Kind == JsonKind.Object)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "cannot delete from object using integer index");
        }

        return root.Element(index) is null ? root : root.WithoutItem((int)(index < 0 ? index + root.Items.Length : index));
    }

    /// <summary>
    /// Replaces the value at a path, or removes it if <paramref name="value"/> is null. Only the last step can be created.
    /// </summary>
    public static Jsonb Set(Jsonb root, SqlValue[] path, Jsonb? value, bool creates) =>
        (Container(root, value is null ? "delete path in" : "set path in").Items.IsEmpty && !creates) || path.Length == 0
            ? root
            : Set(root, path, 0, value, creates);

    public static Jsonb StripNulls(Jsonb value) => value.Kind switch
    {
        JsonKind.Array => Jsonb.OfElements(value.Items.Select(StripNulls)),
        JsonKind.Object => Jsonb.OfMembers(
            value.Members.Where(member => member.Value.Kind != JsonKind.Null).Select(member => (member.Key, StripNulls(member.Value)))),
        _ => value,
    };

    private static Jsonb Set(Jsonb node, SqlValue[] path, int level, Jsonb? value, bool creates)
    {
        if (path[level].IsNull)
        {
            throw new SqlException(SqlStates.NullNotAllowed, $"path element at position {level + 1} is null");
        }

        var step = path[level].AsText;
        if (node.IsScalar)
        {
            return node;
        }

        var index = node.Kind == JsonKind.Object ? node.IndexOf(step) : IndexInArray(node, step, level);
        var isLast = level == path.Length - 1;
        if (index >= 0 && index < node.Items.Length)
        {
            var changed = isLast ? value : Set(node.Items[index], path, level + 1, value, creates);
            return changed is null ? node.WithoutItem(index) : node.WithItem(index, changed);
        }

        return !isLast || !creates || value is null ? node
            : node.Kind == JsonKind.Object ? Jsonb.OfMembers(node.Members.Append((step, value)))
            : Jsonb.OfElements(index < 0 ? node.Items.Prepend(value) : node.Items.Append(value));
    }

    /// <summary>Returns the index in an array that a step names, or null.</summary>
    public static int? IndexOf(string step) =>
        int.TryParse(step, NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var index)
            ? index
            : null;

    private static int IndexInArray(Jsonb array, string step, int level)
    {
        var given = IndexOf(step)
            ?? throw new SqlException(SqlStates.InvalidTextRepresentation, $"path element at position {level + 1} is not an integer");
        return given < 0 ? given + array.Items.Length : given;
    }

    private static ImmutableArray<Jsonb> ElementsOf(Jsonb value) => value.Kind == JsonKind.Array ? value.Items : [value];

    private static Jsonb Container(Jsonb value, string action)
    {
        if (value.IsScalar)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"cannot {action} scalar");
        }

        return value;
    }
}
