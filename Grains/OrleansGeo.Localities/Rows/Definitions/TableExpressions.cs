using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

/// <summary>Lists and changes all checks, defaults, generated columns, and expressions of indexes and triggers in a table. Pure.</summary>
internal static class TableExpressions
{
    public static IEnumerable<TableExpression> In(TableSpec table) => table.Checks.Select(TableExpression.Of)
        .Concat(table.Columns.Select(TableExpression.Of).OfType<TableExpression>()).Concat(table.Indexes.SelectMany(TableExpression.Of))
        .Concat(table.Routines.SelectMany(static routine => routine.Defaults).Select(TableExpression.OfParameter))
        .Concat(table.Triggers.Select(TableExpression.Of).OfType<TableExpression>());

    public static TriggerSpec With(this TriggerSpec one, TableExpression next) => one with { Condition = next.Text, Tree = next.Tree };

    public static CheckSpec With(this CheckSpec check, TableExpression next) => check with { Expression = next.Text, Tree = next.Tree };

    public static ColumnSpec With(this ColumnSpec column, TableExpression next) => column with
    {
        GeneratedAs = next.Kind == PlaceKind.Generated ? next.Text : null,
        DefaultFunction = next.Kind == PlaceKind.Default && column.Default is not { IsNull: false } ? next.Text : null,
        Tree = next.Tree,
    };

    /// <summary>Returns an index of a table with other expressions, in the order of <see cref="TableExpression.Of(IndexSpec)"/>.</summary>
    public static IndexSpec With(this IndexSpec index, List<TableExpression> next, TableSpec table)
    {
        if (next.Exists(static one => one.Tree is not null))
        {
            next = next.ConvertAll(one => one.Tree is null ? one.With(one.Bind(table), table, storesTree: true) : one);
        }

        var rest = new Queue<TableExpression>(next);
        return index with
        {
            Columns = [.. index.Columns.Select(part => IndexSpec.IsExpression(part) ? IndexSpec.Expression(rest.Dequeue().Text) : part)],
            Predicate = rest.TryDequeue(out var predicate) ? predicate.Text : null,
            Trees = [.. next.Select(static one => one.Tree).OfType<ExpressionTree>()],
            Inputs = [.. next.SelectMany(one => one.InputsIn(table)).Distinct()],
        };
    }

    /// <summary>Returns a table in which each expression is replaced.</summary>
    /// <exception cref="SqlException">One does not fit the table.</exception>
    public static TableSpec Map(TableSpec table, Func<TableExpression, TableExpression> change) => table with
    {
        Checks = [.. table.Checks.Select(check => check.With(change(TableExpression.Of(check))))],
        Columns = [.. table.Columns.Select(column => TableExpression.Of(column) is { } own ? column.With(change(own)) : column)],
        Indexes = [.. table.Indexes.Select(one => one.IsComputed ? one.With([.. TableExpression.Of(one).Select(change)], table) : one)],
        Triggers = [.. table.Triggers.Select(trigger => TableExpression.Of(trigger) is { } own ? trigger.With(change(own)) : trigger)],
        Routines =
        [
            .. table.Routines.Select(one =>
                one with { Defaults = [.. one.Defaults.Select(tree => change(TableExpression.OfParameter(tree)).Tree!)] }),
        ],
    };

    /// <summary>Lets the expressions of a table follow a change of its columns, or of the objects that they use.</summary>
    /// <param name="before">The table for which the expressions were stored.</param>
    /// <param name="after">The table after the change. It has the same columns in the same order, and still the same expressions.</param>
    /// <param name="change">Returns the next tree of an expression.</param>
    /// <exception cref="SqlException">One does not fit the table any more.</exception>
    public static TableSpec Follow(TableSpec before, TableSpec after, Func<TableExpression, Expression, Expression> change) =>
        Map(after, one => Follow(one, before, after, change));

    /// <summary>Does the same for the record of a table, which also has the checks that are being added.</summary>
    public static TableDescriptor Follow(TableSpec before, TableDescriptor after, Func<TableExpression, Expression, Expression> change) =>
        after with
        {
            Spec = Follow(before, after.Spec, change),
            PendingChecks =
            [
                .. after.PendingChecks.Select(one =>
                    one with { Check = one.Check.With(Follow(TableExpression.Of(one.Check), before, after.Spec, change)) }),
            ],
        };

    /// <summary>Does the same for one expression.</summary>
    public static TableExpression Follow(
        TableExpression one, TableSpec before, TableSpec after, Func<TableExpression, Expression, Expression> change)
    {
        var former = one.Column is null ? one : one with { Column = before.Columns[after.Columns.IndexOf(one.Column)] };
        return one.With(change(one, former.Bind(before)), after, storesTree: one.Tree is not null);
    }

    /// <summary>Returns the change for <c>Follow</c> that gives the columns of a tree the types that they have in a table.</summary>
    public static Func<TableExpression, Expression, Expression> WithTypesOf(TableSpec table) => (one, tree) =>
    {
        // The columns that a trigger names cannot get another type.
        if (one.Kind == PlaceKind.Condition || !tree.Contains(node => node is ColumnRef column && Current(column) != column))
        {
            return tree;
        }

        var resolver = new Resolver(new());
        var next = new Retyping(resolver, Current).Apply(tree);
        next = one.Kind is PlaceKind.Check or PlaceKind.IndexPredicate ? resolver.Require(next, SqlType.Boolean, "a condition") : next;
        if (one.Kind is PlaceKind.IndexPart or PlaceKind.IndexPredicate)
        {
            IndexExpressionRules.Check(next, one.Kind == PlaceKind.IndexPredicate, offset: 0);
        }

        return next;

        ColumnRef Current(ColumnRef column) => new(column.Column, RowLayout.TypeOf(table.Columns[column.Column]).Sql);
    };

    /// <summary>Returns a record whose expressions have other links to their functions and sequences.</summary>
    public static TableDescriptor Relink(TableDescriptor record, Func<ObjectLink, ObjectLink> change)
    {
        var links = In(record.Spec).SelectMany(static one => one.Tree?.Links ?? []).Select(TableExpression.LinkOf);
        return links.All(link => link.Kind == LinkKind.Type || change(link) == link) ? record
            : Follow(record.Spec, record, (_, tree) => tree.WithLinks(change));
    }
}
