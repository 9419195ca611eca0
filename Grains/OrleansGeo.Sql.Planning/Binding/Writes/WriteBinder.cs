using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds a statement that writes. Its plan is a query for the rows and their new values, then the write, then RETURNING.</summary>
internal static class WriteBinder
{
    public static BoundRows Bind(WriteSyntax write, Scope scope)
    {
        if (!scope.Statement.Writes.Any(allowed => ReferenceEquals(allowed, write)))
            throw SqlException.Unsupported("a statement that writes in a WITH clause that is not at the top level", write.Offset);
        if (write is TruncateSyntax truncate)
            return BindTruncate(truncate, scope);
        var target = WriteTarget.Of(write, scope);
        if (write is MergeSyntax merge)
        {
            var (plan, returning) = MergeBinder.Bind(merge, target);
            return BindReturning(write.Returning, plan, target, returning with { Clause = Clause.Returning });
        }

        var rows = write switch
        {
            InsertSyntax insert => InsertBinder.Bind(insert, target),
            UpdateSyntax update => BindUpdate(update, target),
            _ => BindDelete((DeleteSyntax)write, target),
        };
        if (target.View is { } view && write is not DeleteSyntax)
            rows = rows with { Plan = view.Check(rows.Plan, rows.Relations[0]) };
        var relations = write is DeleteSyntax || write.Returning.IsEmpty
            ? rows.Relations
            : rows.Relations.SetItem(0, target.Show(target.AsStored(rows.Relations[0])));
        return BindReturning(write.Returning, rows.Plan, target, scope with { Relations = relations, Clause = Clause.Returning });
    }

    private static BoundFrom BindUpdate(UpdateSyntax syntax, WriteTarget target)
    {
        var (stored, rows) = BindRows(target, syntax.From, syntax.Where, LockStrength.NoKeyUpdate);

        // The plan needs SET first, but a parameter gets its type from RETURNING.
        foreach (var item in target.Scope.Statement.DeducesTypes ? syntax.Returning : [])
            TargetList.BindItem(item, target.Scope with { Relations = rows.Relations, Clause = Clause.Returning });

        var plan = new WritePlan(rows.Plan, target);
        var assignments = new AssignmentBinder(target, plan, stored, guard: null);
        var (update, row, triggers) = assignments.Bind(syntax.Assignments, target.Scope with { Relations = rows.Relations });
        if (target.Table.HasChecks && (syntax.From is not null || target.Writers.Skip(1).Any()))
            update = update with { Checked = row };
        var updated = new UpdateNode(plan.Root, target.Table, update) { Triggered = triggers.Triggered };
        var written = target.IsTriggeredView ? triggers.EndOfView(plan.Root) : triggers.AddAfter(updated, row);
        return new(written, rows.Relations.SetItem(0, target.Expose(row)));
    }

    private static BoundFrom BindDelete(DeleteSyntax syntax, WriteTarget target)
    {
        var (stored, rows) = BindRows(target, syntax.Using, syntax.Where, LockStrength.Update);
        var (plan, triggers) = (new WritePlan(rows.Plan, target), new TriggerSteps(target.Table, TriggerEvent.Delete, stored));
        triggers.AddBefore(plan, [], guard: null);
        var deleted = new DeleteNode(plan.Root, target.Table, stored.Handle) { Triggered = triggers.Triggered };
        return rows with { Plan = target.IsTriggeredView ? triggers.EndOfView(plan.Root) : triggers.AddAfter(deleted, []) };
    }

    // The first relation is the written table.
    private static (StoredRow Stored, BoundFrom Rows) BindRows(
        WriteTarget target, FromSyntax? from, ExpressionSyntax? where, LockStrength strength)
    {
        var (stored, scope) = (target.Read(strength), target.Scope);
        var rows = new BoundFrom(stored.Plan, [target.Expose(stored)]);
        if (target.View is { } view)
            rows = new(view.Filter(rows.Plan, rows.Relations[0]), [view.Show(rows.Relations[0])]);
        if (from is not null)
        {
            var other = FromBinder.Bind(from, scope with { Relations = [rows.Relations[0] with { IsForbidden = true }] });
            var relations = JoinBinder.Concatenate(rows.Relations, other.Relations, from.Offset);
            rows = new(new JoinNode(JoinKind.Inner, rows.Plan, other.Plan, null), relations);
        }

        if (where is null)
            return (stored, rows);
        var condition = ExpressionBinder.BindCondition(where, scope with { Relations = rows.Relations, Clause = Clause.Where }, "WHERE");
        return (stored, rows with { Plan = new FilterNode(rows.Plan, condition) });
    }

    private static BoundRows BindTruncate(TruncateSyntax syntax, Scope scope)
    {
        var deletes = new List<PlanNode>();
        foreach (var target in TruncatedTables(syntax, scope))
        {
            var (stored, table) = (target.Read(LockStrength.Update), target.Table);
            var restarts = syntax.RestartsIdentity && table.Columns.Any(column => column.Default is ColumnDefault.Sequence);
            scope.Statement.ChangesSequences |= restarts;
            if (restarts)
                scope.Statement.SequenceTables.TryAdd(table.Name, table);
            var deleted = new DeleteNode(stored.Scan, table, stored.Handle) { RestartsSequences = restarts };
            var triggered = syntax.SkipsTriggers ? [] : new TriggerSteps(table, TriggerEvent.Truncate).Triggered;
            deletes.Add(new ProjectNode(deleted with { Triggered = triggered }, []));
        }

        return new(deletes.Aggregate((left, right) => new SetOperationNode(SetOperator.Union, All: true, [], left, right)), []);
    }

    private static List<WriteTarget> TruncatedTables(TruncateSyntax syntax, Scope scope)
    {
        BindingBudget.CheckTables(syntax.Tables.Length, "TRUNCATE", syntax.Offset);
        var targets = syntax.Tables.Select(table => new WriteTarget(TableResolution.InSchema(table, scope.Statement.Catalog), scope))
            .DistinctBy(target => target.Table.Name).ToList();
        for (var i = 0; i < targets.Count; i++)
        {
            foreach (var child in targets[i].Table.ReferencedBy.Where(name => !targets.Exists(target => target.Table.Name == name)))
            {
                var schema = new Identifier(QualifiedNames.SchemaOf(child), IsQuoted: true, syntax.Offset);
                var name = new TableSyntax(schema, schema with { Text = QualifiedNames.LocalOf(child) }, syntax.Offset);
                if (!syntax.Cascades)
                {
                    throw new SqlException(
                        SqlStates.FeatureNotSupported,
                        $"cannot truncate \"{targets[i].Table.Name}\", to which \"{child}\" refers; "
                            + $"truncate both, or use TRUNCATE … CASCADE",
                        syntax.Offset);
                }

                targets.Add(new(name, scope));
                BindingBudget.CheckTables(targets.Count, "TRUNCATE", syntax.Offset);
            }
        }

        return targets;
    }

    // The values of a written row are computed, so only the text tells that one is a column of the table.
    private static ShownColumn.Stored? SourceOf(ExpressionSyntax item, string name, WriteTarget target, Scope scope)
    {
        var table = target.View?.View ?? target.Table;
        var (qualifier, column) = item switch
        {
            StarSyntax star when !star.Qualifier.IsEmpty || scope.Relations.Length == 1 => (star.Qualifier, name),
            ColumnSyntax named => (named.Qualifier, scope.Statement.ResolvedNames[named.Offset]),
            _ => ([], null),
        };
        var position = table.Columns.Select(static one => one.Name).ToList().IndexOf(column!);
        return position >= 0 && (qualifier.IsEmpty || qualifier[^1].Text == target.Name) ? new(table, position) : null;
    }

    private static BoundRows BindReturning(ImmutableArray<SelectItemSyntax> items, PlanNode plan, WriteTarget target, Scope scope)
    {
        var results = new List<Projection>();
        foreach (var item in items)
        {
            foreach (var (name, value) in TargetList.BindItem(item, scope))
            {
                var known = scope.Resolver.Known(value);
                var source = SourceOf(item.Expression, name, target, scope) ?? scope.Columns.SourceOf(value);
                results.Add(new(scope.Columns.WithSource(scope.AddColumn(name, known.Type), source), known));
            }

            BindingBudget.CheckListLength(results.Count, item.Expression.Offset);
        }

        return new(new ProjectNode(plan, [.. results]), [.. results.Select(result => result.Column)]);
    }
}
