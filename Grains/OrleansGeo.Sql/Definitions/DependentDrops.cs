using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>An object that a statement drops.</summary>
/// <param name="Record">Its record.</param>
/// <param name="Cascades">Whether the statement has CASCADE.</param>
/// <param name="Part">The <see cref="ObjectUse.Part"/>.</param>
internal sealed record ObjectDrop(TableDescriptor Record, bool Cascades, int Part = ObjectUse.Whole);

/// <summary>A use of something that a statement drops, such as "collation german".</summary>
internal sealed record LostUse(string Dropped, bool Cascades, TableDescriptor User, ObjectUse Use);

/// <summary>
/// Applies RESTRICT and CASCADE to the users of the <see cref="DefinitionPlan.Drops"/>, after all else is planned. It also adds the
/// subcommands that drop views, routines and types. The planners of tables, columns and sequences add their own.
/// </summary>
internal sealed class DependentDrops(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    private readonly HashSet<(long Record, int Part)> _dropped = [.. plan.Drops.Select(static one => (one.Record.Identity, one.Part))];

    // The parts that go, by the stored names of their records.
    private readonly SortedDictionary<string, SortedSet<(UserKind Kind, int Id)>> _parts = new(StringComparer.Ordinal);

    public void Add()
    {
        plan.Losses.ForEach(Cascade);

        // The list grows by the users that are dropped.
        for (var i = 0; i < plan.Drops.Count; i++)
        {
            var drop = plan.Drops[i];
            if (drop.Record.Spec.Kind != RecordKind.Table)
            {
                PartsOf(drop.Record).Add((drop.Part == ObjectUse.Whole ? UserKind.Record : UserKind.Routine, drop.Part));
            }

            var uses = catalog.Objects.UsesOf(drop.Record.Identity);
            foreach (var (user, use) in uses.Where(one => drop.Part == ObjectUse.Whole || one.Use.Part == drop.Part))
            {
                Cascade(new(ObjectUses.Describe(drop.Record, drop.Part), drop.Cascades, user, use));
            }
        }

        foreach (var (name, parts) in _parts)
        {
            var byPlanner = parts.ToLookup(static part => part.Kind is UserKind.Record or UserKind.Routine or UserKind.Trigger);
            Redefine(catalog.InfoOf(name), [.. byPlanner[true]]);
            DropParts(catalog.InfoOf(name), [.. byPlanner[false]]);
        }
    }

    private SortedSet<(UserKind Kind, int Id)> PartsOf(TableDescriptor record) =>
        _parts.GetValueOrDefault(record.Spec.Name) ?? (_parts[record.Spec.Name] = []);

    private void Cascade(LostUse loss)
    {
        var (dropped, cascades, user, use) = loss;

        // An index has no id in a use, so its position stands for it.
        var mayHaveUsers = use.User is UserKind.Record or UserKind.Column or UserKind.Routine;
        int[] ids = use.User == UserKind.Index
            ? [.. ObjectUses.IndexesWith(user, use).Select(index => user.Spec.Indexes.IndexOf(index))]
            : [use.UserId];
        if (_dropped.Contains((user.Identity, ObjectUse.Whole)) || (mayHaveUsers && !_dropped.Add((user.Identity, use.UserId)))
            || (use.User == UserKind.Default && _dropped.Contains((user.Identity, use.UserId)))
            || ids.All(id => PartsOf(user).Contains((use.User, id))))
        {
            return;
        }

        PartsOf(user).UnionWith(ids.Select(id => (use.User, id)));
        var name = ObjectUses.DescribeUser(user, use);
        if (!cascades)
        {
            throw new SqlException(
                SqlStates.DependentObjects, $"cannot drop {dropped} because {name} depends on it; use CASCADE to drop that too",
                plan.Offset);
        }

        plan.Notices.Add($"drop cascades to {name}");
        if (mayHaveUsers)
        {
            plan.Drops.Add(new(user, Cascades: true, use.UserId));
        }
    }

    // The subcommand comes first, because it requires that its record is as planned.
    private void Redefine(TableDescriptor record, List<(UserKind Kind, int Id)> parts)
    {
        if (parts.Count == 0)
        {
            return;
        }

        var next = parts.Aggregate(record.Spec, static (spec, part) => ObjectUses.Without(spec, part.Kind, part.Id));
        var isGone = _dropped.Contains((record.Identity, ObjectUse.Whole)) || next is { Kind: RecordKind.Routines, Routines.IsEmpty: true };
        var action = record.Spec.Kind == RecordKind.Routines ? "dropFunction" : "dropObject";
        plan.Subcommands.Insert(0, new Subcommand.OnDefinition(new(record, isGone ? null : next), action)
        {
            Offset = plan.Offset,
            Sources = [record],
        });
    }

    // A rewrite replaces all subcommands of its plan, so each table gets its own.
    private void DropParts(TableDescriptor table, List<(UserKind Kind, int Id)> parts)
    {
        if (parts.Count == 0)
        {
            return;
        }

        var own = new DefinitionPlan { Offset = plan.Offset, Times = plan.Times };
        own.DroppedKeys.UnionWith(plan.DroppedKeys);
        var editor = new TableEditor(new(catalog, table.Spec, context), own);
        foreach (var (_, position) in parts.Where(static part => part.Kind == UserKind.Index))
        {
            editor.DropIndex(table.Spec.Indexes[position].Name, cascades: true);
        }

        // A column takes its checks and its default with it, so the columns come last.
        var others = parts.Where(static part => part.Kind != UserKind.Index).OrderByDescending(static part => part.Kind);
        new AlterTablePlanner(editor).Add([.. others.Select(part => DropOf(table, part.Kind, part.Id))]);
        plan.Subcommands.AddRange(own.Subcommands);
        plan.Notices.AddRange(own.Notices);
        plan.DroppedKeys.UnionWith(own.DroppedKeys);
    }

    private TableAction DropOf(TableDescriptor table, UserKind kind, int id)
    {
        var name = new Identifier(
            kind == UserKind.Check ? ObjectUses.CheckOf(table, id).Name : table.Spec.Columns[table.ColumnIds.IndexOf(id)].Name,
            IsQuoted: true, plan.Offset);
        return kind switch
        {
            UserKind.Check => new TableAction.DropConstraint(IfExists: false, name, Cascades: true),
            UserKind.Default => new TableAction.SetDefault(name, Value: null),
            _ => new TableAction.DropColumn(IfExists: false, name, Cascades: true),
        };
    }
}
