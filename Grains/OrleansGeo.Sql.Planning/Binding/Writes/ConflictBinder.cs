using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Binds ON CONFLICT and UPSERT. A lateral join for each unique key finds the stored row that a proposed row conflicts with. Such a join
/// keeps the order of the rows, which decides between two with the same key, and it reads for many rows at once.
/// </summary>
/// <param name="insert">The node without the clause.</param>
internal sealed class ConflictBinder(WriteTarget target, InsertNode insert)
{
    private readonly WritePlan _plan = new(insert.Input, target);
    private readonly TriggerSteps _ofInsert = new(target.Table, TriggerEvent.Insert);

    public BoundFrom Bind(ConflictSyntax syntax)
    {
        if (syntax.Assignments.IsEmpty)
        {
            ImmutableArray<Arbiter> arbiters = [.. FindKeys(syntax).Select(key => new Arbiter(key, FindStored(key)))];
            var inserted = _ofInsert.AddAfter(insert with { Input = _plan.Root, Arbiters = arbiters }, insert.Values);
            return new(inserted, [target.Expose(insert.Values)]);
        }

        if (syntax is { Keys.IsEmpty: true, Constraint: null })
            throw new SqlException(SqlStates.SyntaxError, "ON CONFLICT DO UPDATE requires columns or a constraint", syntax.Offset);
        if (FindKeys(syntax) is not [var arbiter])
            throw SqlException.Unsupported("ON CONFLICT DO UPDATE that matches several different unique indexes", syntax.Offset);

        var stored = Join(arbiter);
        var excluded = target.Show(target.Expose(insert.Values, "excluded"));
        var scope = target.Scope with { Relations = [target.Show(target.Expose(stored)), excluded] };

        // The plan needs WHERE first, but a parameter gets its type from SET.
        if (syntax.Where is not null && scope.Statement.DeducesTypes)
            new AssignmentBinder(target, new(_plan.Root, target), stored, guard: null).Bind(syntax.Assignments, scope);

        var where = syntax.Where is null
            ? null
            : ExpressionBinder.BindCondition(syntax.Where, scope with { Clause = Clause.Where }, "WHERE");

        // It locks rows that it does not write, so the commit alone would not wait for their holders.
        target.Scope.Statement.LocksRows |= where is not null;
        return BindUpdate(arbiter, stored, where, assignments => assignments.Bind(syntax.Assignments, scope));
    }

    /// <summary>Binds UPSERT, which assigns the listed columns to the row with the same primary key.</summary>
    public BoundFrom BindUpsert(ImmutableArray<int> listed)
    {
        var table = target.Table;
        if (table.PrimaryKey.IsEmpty)
            throw SqlException.Unsupported("UPSERT into a table that has no primary key, or one with JSON or times in nanoseconds,");
        var columns = table.AddedPrimaryKey is { } added && !listed.Contains(table.PrimaryKey[0]) ? added : table.PrimaryKey;
        var assigned = listed.Except(columns)
            .Where(column => table.Columns[column].Default is not (ColumnDefault.Computed or ColumnDefault.Sequence { IsAlways: true }))
            .DefaultIfEmpty(columns[0]);
        var key = target.UniqueKeys.First(one => one.Predicate is null && one.Columns.Select(part => part.Column).SequenceEqual(columns));
        return BindUpdate(key, Join(key), where: null, assignments => assignments.Copy(assigned, insert.Values));
    }

    private BoundFrom BindUpdate(SqlIndex key, StoredRow stored, Expression? where, Func<AssignmentBinder, BoundUpdate> assign)
    {
        Expression exists = new Not(new IsNull(stored.Handle));
        var condition = _plan.Add([new("updates", where is null ? exists : WritePlan.Choose(exists, where, Constant.False))])[0];
        var (update, updated, ofUpdate) = assign(new(target, _plan, stored, condition));
        var isUpdated = target.Scope.AddColumn("updated", SqlType.Boolean);
        var onConflict = new ConflictUpdate(condition, update, isUpdated);
        _plan.Root = insert with
        {
            Input = _plan.Root,
            Arbiters = [new(key, stored.Handle)],
            OnConflict = onConflict,
            Triggered = insert.Triggered.AddRange(ofUpdate.Triggered),
        };
        _plan.Root = _ofInsert.AddAfter(_plan.Root, insert.Values, new Not(isUpdated.Reference));
        _plan.Root = ofUpdate.AddAfter(_plan.Root, updated, isUpdated.Reference);
        var row = _plan.AddRow(updated.Zip(insert.Values, (changed, proposed) => WritePlan.Choose(isUpdated.Reference, changed, proposed)));
        return new(_plan.Root, [target.Expose(row)]);
    }

    // No stored row has a new random value.
    private Expression FindStored(SqlIndex key) =>
        key.Columns.Any(part => insert.RandomColumns.Contains(part.Column)) ? new Constant(default, SqlType.Bytea) : Join(key).Handle;

    private StoredRow Join(SqlIndex key)
    {
        var stored = target.Read();
        var conditions = key.Columns.Select(part => Equate(key, part, stored.Values));
        if (key.Predicate is { } predicate)
        {
            // An expression may fail for a row that is not in the index, and AND continues after a null.
            var isIndexed = In(stored.Values, predicate);
            var guard = new Coalesce([isIndexed, Constant.False], SqlType.Boolean);
            conditions = [guard, isIndexed, In(insert.Values, predicate), .. conditions];
        }

        _plan.Root = new ApplyNode(JoinKind.Left, _plan.Root, stored.Scan with { IsArbiter = true }, And.Of(conditions));
        return stored;
    }

    private static Expression In(ImmutableArray<Expression> row, Expression value) => value.ReplaceColumns(column => row[column.Column]);

    private Expression Equate(SqlIndex key, SqlIndexColumn part, ImmutableArray<Expression> stored)
    {
        var value = part.KeyOf(part.ValueIn(target.Table));
        var proposed = key.Predicate is null || part.Computed is null ? value
            : WritePlan.Choose(key.Predicate, value, new Constant(default, value.Type));
        var equality = target.Scope.Resolver.Operator("=", In(stored, value), In(insert.Values, proposed));
        return key.NullsNotDistinct && part.IsNullableIn(target.Table) && equality is Comparison same
            ? new Not(new IsDistinct(same.Left, same.Right))
            : equality;
    }

    private List<SqlIndex> FindKeys(ConflictSyntax syntax)
    {
        if (syntax.Constraint is { } name)
        {
            var named = target.UniqueKeys.FirstOrDefault(key => key.Name == name.Text && key.Predicate is null);
            return [named ?? throw new SqlException(
                SqlStates.UndefinedObject, $"table \"{target.Table.LocalName}\" has no unique constraint \"{name.Text}\"", name.Offset)];
        }

        if (syntax.Keys.IsEmpty)
            return [.. target.UniqueKeys];

        var row = target.Read().Values;
        var scope = target.Scope with { Relations = [target.Show(target.Expose(row))], Clause = Clause.IndexExpression };
        var parts = ExpressionBinder.BindAll(syntax.Keys, scope).Select(NormalForms.OfDefinition).ToHashSet();
        var condition = syntax.IndexCondition is { } written ? ExpressionBinder.Bind(written, scope) : Constant.True;
        var known = new Implication(condition.Type.Kind == TypeKind.Boolean ? [NormalForms.OfDefinition(condition)] : []);
        var found = target.UniqueKeys
            .Where(key => parts.SetEquals(key.Columns.Select(part => NormalForms.OfDefinition(In(row, part.ValueIn(target.Table))))))
            .Where(key => key.Predicate is null || known.Proves(In(row, key.Predicate))).ToList();
        if (found.Count == 0)
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference, "there is no unique constraint matching the ON CONFLICT specification", syntax.Offset);
        }

        return WithoutCovered(found);
    }

    private static List<SqlIndex> WithoutCovered(List<SqlIndex> keys)
    {
        var kept = new List<SqlIndex>();
        foreach (var key in keys.Where(key => !kept.Exists(other => Covers(other, key))))
        {
            kept.RemoveAll(other => Covers(key, other));
            kept.Add(key);
        }

        return kept;
    }

    // Tells if a key finds all conflicts of another one with the same parts.
    private static bool Covers(SqlIndex key, SqlIndex other) => (key.NullsNotDistinct || !other.NullsNotDistinct)
        && key.Columns.Count(part => part.Case == TextCase.Folded) >= other.Columns.Count(part => part.Case == TextCase.Folded)
        && (key.Predicate is null
            || new Implication([NormalForms.OfDefinition(other.Predicate ?? Constant.True)]).Proves(key.Predicate));
}
