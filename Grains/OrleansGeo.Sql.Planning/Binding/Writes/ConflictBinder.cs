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
        var (keys, stored) = JoinAll(FindKeys(syntax));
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
        return BindUpdate(keys, stored, where, assignments => assignments.Bind(syntax.Assignments, scope));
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
        var (keys, stored) = JoinAll([key]);
        return BindUpdate(keys, stored, where: null, assignments => assignments.Copy(assigned, insert.Values));
    }

    private BoundFrom BindUpdate(
        ImmutableArray<Arbiter> arbiters, StoredRow stored, Expression? where, Func<AssignmentBinder, BoundUpdate> assign)
    {
        Expression exists = new Not(new IsNull(stored.Handle));
        var condition = _plan.Add([new("updates", where is null ? exists : WritePlan.Choose(exists, where, Constant.False))])[0];
        var (update, updated, ofUpdate) = assign(new(target, _plan, stored, condition));
        var isUpdated = target.Scope.AddColumn("updated", SqlType.Boolean);
        var onConflict = new ConflictUpdate(condition, update, isUpdated);
        _plan.Root = insert with
        {
            Input = _plan.Root,
            Arbiters = arbiters,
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

    // Also returns the row to update. As in PostgreSQL, that is the row of the first key that has a conflict.
    private (ImmutableArray<Arbiter> Arbiters, StoredRow Row) JoinAll(List<SqlIndex> keys)
    {
        var rows = keys.ConvertAll(Join);
        ImmutableArray<Arbiter> arbiters = [.. keys.Zip(rows, static (key, row) => new Arbiter(key, row.Handle))];
        if (rows is [var only])
            return (arbiters, only);

        var conflicts = _plan.Add(rows.Select(row => new NamedValue("conflicts", new UnchangedRow(target.Table, [row.Handle]))));
        var values = _plan.AddRow(rows[0].Values.Select((_, column) => Choose(row => row.Values[column])));
        var ids = _plan.Add([new(RowVersion.ColumnName, Choose(static row => row.Version)), new("row", Choose(static row => row.Handle))]);
        return (arbiters, new(_plan.Root, values, ids[0], ids[1]));

        Expression Choose(Func<StoredRow, Expression> valueIn)
        {
            var branches = conflicts.Zip(rows, (conflict, row) => new CaseBranch(conflict, valueIn(row))).ToImmutableArray();
            return new Case(null, branches, new Constant(default, branches[0].Then.Type), branches[0].Then.Type);
        }
    }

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

        return found.Find(key => found.TrueForAll(other => Covers(key, other))) is { } widest ? [widest] : found;
    }

    // Tells if a key finds all conflicts of another one with the same parts.
    private static bool Covers(SqlIndex key, SqlIndex other) => (key.NullsNotDistinct || !other.NullsNotDistinct)
        && key.Columns.Count(part => part.Case == TextCase.Folded) >= other.Columns.Count(part => part.Case == TextCase.Folded)
        && (key.Predicate is null
            || new Implication([NormalForms.OfDefinition(other.Predicate ?? Constant.True)]).Proves(key.Predicate));
}
