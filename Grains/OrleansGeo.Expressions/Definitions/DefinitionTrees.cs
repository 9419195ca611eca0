namespace OrleansGeo.Expressions;

/// <summary>Reads and changes the trees of checks, defaults, generated columns, indexes and triggers. See docs/adr/0093.</summary>
internal static class DefinitionTrees
{
    /// <summary>Returns the nodes of a tree, each before its children.</summary>
    public static List<Expression> Nodes(this Expression root)
    {
        var nodes = new List<Expression>();
        root.Contains(node =>
        {
            nodes.Add(node);
            return false;
        });
        return nodes;
    }

    /// <summary>Returns the ids of the columns that a tree reads, each once.</summary>
    public static int[] ColumnIds(this Expression root) =>
        [.. root.Nodes().OfType<ColumnRef>().Select(static one => one.Column).Distinct()];

    /// <summary>Does the same without the columns of whole rows. As in PostgreSQL, a definition does not depend on those.</summary>
    public static int[] NamedColumnIds(this Expression root) =>
        root.Rewrite(static node => node.IsWholeRow() ? Constant.True : null).ColumnIds();

    /// <summary>True if the same row always gives the same result.</summary>
    public static bool IsImmutable(this Expression root) => !root.Contains(static node => node.OwnVolatility != Volatility.Immutable);

    /// <summary>True if a tree calls a user's function or a sequence, or reads the session.</summary>
    public static bool NeedsSession(this Expression root) => root.Contains(static node =>
        node is LinkedCall || (node is Call call && call.Function.Traits.HasFlag(FunctionTraits.ReadsSession)));

    /// <summary>True if a tree has a date, time or interval as a constant. The text of such a constant can depend on settings.</summary>
    public static bool HasTimeConstant(this Expression root) => root.Contains(static node =>
        node is Constant { Value.IsNull: false } && (node.Type.Element ?? node.Type).Kind is >= TypeKind.Date and <= TypeKind.Interval);

    /// <summary>Returns the collations of CREATE COLLATION that a tree names.</summary>
    public static IEnumerable<Collation> OwnCollations(this Expression root) => root.WithWrittenCollations().Nodes()
        .Where(static node => node is Cast { IsCollate: true, Type.Collation.IsPredefined: false })
        .Select(static node => node.Type.Collation!).Where(static one => one != Collation.Undecided).Distinct();

    /// <summary>Changes each node, after its children.</summary>
    public static Expression RewriteUp(this Expression node, Func<Expression, Expression> change) => change(
        node.Children is { IsEmpty: false } children ? node.WithChildren([.. children.Select(child => child.RewriteUp(change))]) : node);

    /// <summary>Returns a tree with other versions of its enums and domains.</summary>
    public static Expression WithDefinedTypes(this Expression root, Func<SqlType, SqlType> change)
    {
        return root.RewriteUp(node => node is FunctionCall call
            ? call with { Type = Changed(call.Type), ParameterTypes = [.. call.ParameterTypes.Select(Changed)] }
            : node with { Type = Changed(node.Type) });

        // The row of a table needs no change, because a tree stores no copy of the types of its columns.
        SqlType Changed(SqlType type) => type switch
        {
            { Definition: not null } => change(type),
            { Element: { Shape: not null } row } => Changed(row).ToArray(),
            { Shape: { Table: null } row } =>
                new RecordShape([.. row.Fields.Select(one => one with { Type = Changed(one.Type) })]).ToType(),
            _ => type,
        };
    }

    /// <summary>Returns a tree whose calls have other links.</summary>
    public static Expression WithLinks(this Expression root, Func<ObjectLink, ObjectLink> change) =>
        root.RewriteUp(node => node is LinkedCall call ? call with { Link = change(call.Link) } : node);

    /// <summary>
    /// Returns a tree as it could be written. The binder gives an operand the collation of another operand, which needs no COLLATE. Any
    /// other change of a collation becomes a COLLATE.
    /// </summary>
    public static Expression WithWrittenCollations(this Expression root) => root.RewriteUp(static node =>
    {
        if (!node.Children.Any(IsRelabeled))
        {
            return node;
        }

        var own = node.Children.Where(static one => !IsRelabeled(one)).Select(static one => one.Type.Collation).OfType<Collation>();
        return node.WithChildren([.. node.Children.Select(one => IsRelabeled(one) ? Written(one, own.Contains(one.Type.Collation)) : one)]);
    });

    private static bool IsRelabeled(Expression node) =>
        node is Cast { IsCollate: false, ChangesCollation: true } or Constant { Type.Collation: not null };

    private static Expression Written(Expression relabeled, bool isImplied)
    {
        var bare = relabeled is Cast cast ? cast.Operand : relabeled with { Type = relabeled.Type.WithCollation(null) };
        return isImplied ? bare : CollationRules.Collate(bare, relabeled.Type.Collation);
    }
}
