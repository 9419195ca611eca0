using System.Text;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements about triggers. Each gives its table or view another definition.</summary>
internal sealed class TriggerPlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    private const int TriggersMax = 100;
    private const int CharsMax = 64 << 10;

    private static readonly Comparer<TriggerSpec> s_byName = Comparer<TriggerSpec>.Create(
        static (one, other) => Encoding.UTF8.GetBytes(one.Name).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other.Name)));

    /// <summary>Plans ENABLE or DISABLE TRIGGER.</summary>
    public static void Set(TableEditor editor, TableAction.SetTriggers set)
    {
        var table = editor.Table.Spec;
        var named = set.Trigger is { } name ? Find(table, name) ?? throw Missing(table, name) : null;
        if (set.IsForReplication)
        {
            throw SqlException.Unsupported("ENABLE ALWAYS or ENABLE REPLICA", set.Offset);
        }

        if (named is null && !set.KeepsForeignKeys)
        {
            ForeignKeyEditor.SetTriggers(editor, set.IsDisabled);
        }

        Change(editor, one => (named ?? one).Id == one.Id ? one with { IsDisabled = set.IsDisabled } : one);
    }

    /// <summary>Gives a tree to each condition that has only a text and needs some column to have its enum.</summary>
    public static void BindTexts(TableEditor editor) => Change(editor, one =>
        one.Tree is null && TriggerConditions.Bind(one, editor.Before) is { } bound && bound.Contains(HasEnum)
        && TriggerConditions.With(one, bound, editor.Before, storesTree: true) is { Tree.Links.IsEmpty: false } next ? next : one);

    public void Add(TriggerStatement statement)
    {
        var isExcused = statement is DropTriggerStatement { IfExists: true };
        var named = statement.Table;
        if ((catalog.IsView(named) ? catalog.InfoOf(catalog.Resolve(named)!).Spec : catalog.FindTable(named)) is not { } found)
        {
            plan.Skip(isExcused, catalog.Missing(named));
            return;
        }

        var (table, former) = (catalog.InfoOf(found.Name), Find(found, statement.Name));
        switch (statement)
        {
            case CreateTriggerStatement create:
                Create(table, create, former);
                break;
            case var _ when former is null:
                plan.Skip(isExcused, Missing(found, statement.Name));
                break;
            case RenameTriggerStatement { NewName: var name }:
                if ((Find(found, name) ?? former).Id != former.Id)
                {
                    throw Exists(found, name);
                }

                var renamed = former with { Name = name.Text };
                plan.Add(SubcommandOf(table, table.Spec with { Triggers = found.Triggers.Replace(former, renamed) }, "changeTrigger"));
                break;
            default:
                plan.Add(SubcommandOf(table, ObjectUses.Without(table.Spec, UserKind.Trigger, former.Id), "dropTrigger"));
                break;
        }
    }

    private static bool HasEnum(Expression node) => node.Type.Definition is not null;

    private static void Change(TableEditor editor, Func<TriggerSpec, TriggerSpec> change)
    {
        var table = editor.Table.Spec;
        var next = ImmutableArray.CreateRange(table.Triggers, change);
        if (!next.SequenceEqual(table.Triggers))
        {
            // One subcommand has all such actions. It comes first, because it requires that its table is as planned.
            editor.Table.Spec = table with { Triggers = next };
            editor.Plan.Subcommands.RemoveAll(one => one is Subcommand.OnDefinition { Action: "changeTrigger" });
            editor.Plan.Subcommands.Insert(0, SubcommandOf(editor.Before, editor.Before.Spec with { Triggers = next }, "changeTrigger"));
        }
    }

    private static TriggerSpec? Find(TableSpec table, Identifier name) => table.Triggers.FirstOrDefault(one => one.Name == name.Text);

    private static SqlException Missing(TableSpec table, Identifier name) => new(
        SqlStates.UndefinedObject,
        $"trigger \"{name.Text}\" for table \"{QualifiedNames.LocalOf(table.Name)}\" does not exist", name.Offset);

    private static SqlException Exists(TableSpec table, Identifier name) => new(
        SqlStates.DuplicateObject,
        $"trigger \"{name.Text}\" for table \"{QualifiedNames.LocalOf(table.Name)}\" already exists", name.Offset);

    private static Subcommand.OnDefinition SubcommandOf(TableDescriptor table, TableSpec next, string action) =>
        new(new(table, next with { Triggers = next.Triggers.Sort(s_byName) }), action);

    private static int CharsOf(TriggerSpec trigger) =>
        (trigger.Condition?.Length ?? 0) + trigger.Arguments.Sum(static one => 1 + one.Length);

    // Its function shows that the cluster has the version 3.
    private void Create(TableDescriptor table, CreateTriggerStatement create, TriggerSpec? former)
    {
        var id = former?.Id ?? 1 + table.Spec.Triggers.Select(static one => one.Id).DefaultIfEmpty().Max();
        var trigger = new NewTrigger(new(catalog, table.Spec, context), create, id);
        if (former is not null && !create.Replaces)
        {
            throw Exists(table.Spec, create.Name);
        }

        var others = ObjectUses.Without(table.Spec, UserKind.Trigger, id);
        var next = others with { Triggers = others.Triggers.Add(trigger.Spec), Uses = others.Uses.AddRange(trigger.Uses) };
        if (next.Triggers.Length > TriggersMax || next.Triggers.Sum(CharsOf) > CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded,
                $"a table can have {TriggersMax} triggers, with {CharsMax} characters of conditions and arguments");
        }

        plan.Notices.AddRange(new CodeWarnings(catalog, context).OfTrigger(table with { Spec = next }, trigger.Spec));
        plan.Add(SubcommandOf(table, next, "changeTrigger") with { Sources = [table, trigger.Function] });
    }
}
