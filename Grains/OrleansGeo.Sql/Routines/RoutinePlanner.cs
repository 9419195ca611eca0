using OrleansGeo.Requests;
using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql;

/// <summary>Plans the statements about functions, procedures and aggregates. Each record that a statement changes is one step.</summary>
internal sealed class RoutinePlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    private readonly OrderedDictionary<string, ImmutableArray<RoutineSpec>> _changed = [];
    private readonly StoreCatalog _names = catalog.ForQueries();

    public void Add(RoutineStatement statement)
    {
        switch (statement)
        {
            case CreateRoutineStatement create:
                Create(create);
                break;
            case DropRoutineStatement drop:
                Drop(drop);
                break;
            case AlterRoutineStatement alter:
                Alter(alter, RoutineLookup.Find(alter.Routine, _names));
                break;
            case CommentRoutineStatement comment when RoutineLookup.Find(comment.Routine, _names) is var routine:
                Put(routine.Schema, routine.Syntax, routine.Id, comment.Comment);
                break;
        }

        foreach (var (name, routines) in _changed)
        {
            plan.Add(StepOf(name, routines, "changeFunction"));
            CloseTriggeredTables(name, routines);
        }
    }

    private static SqlException Exists(RoutineSyntax routine) =>
        new(SqlStates.DuplicateFunction, $"{routine.Kind} \"{routine.Name}\" already exists with the same argument types");

    private static void RefuseAggregate(SqlRoutine routine, bool isRefused, string verb)
    {
        if (isRefused && routine.Syntax.Aggregate is not null)
        {
            throw new SqlException(SqlStates.WrongObjectType, $"\"{routine.Syntax.Name}\" is an aggregate; use {verb} AGGREGATE");
        }
    }

    private DefinitionStep StepOf(string name, ImmutableArray<RoutineSpec> routines, string action)
    {
        if (routines.Sum(static one => one.Text.Length + (one.Comment?.Length ?? 0)) > StoredRoutines.CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the functions with one name can have {StoredRoutines.CharsMax} characters");
        }

        if (RecordOf(name) is { } record)
        {
            var next = routines.IsEmpty ? null : SignatureUses.With(record.Spec, routines, catalog);
            return new DefinitionStep.OnDefinition(new(record, next), action);
        }

        var spec = SignatureUses.With(RowlessObjects.TableOf(name, RecordKind.Routines), routines, catalog);
        return new DefinitionStep.OnTable(new CreateTable(catalog.Database.Name, TemporarySpecs.NearConnection(spec, catalog, context)));
    }

    // No write asks the range of a function. So the ranges of the tables must refuse the nodes that have its former code.
    private void CloseTriggeredTables(string name, ImmutableArray<RoutineSpec> routines)
    {
        if (RecordOf(name) is not { } record)
        {
            return;
        }

        var replaced = record.Spec.Routines.Where(old => routines.Any(one => one.Id == old.Id && one.Text != old.Text));
        var uses = catalog.Objects.UsesOf(record.Identity)
            .Where(one => one.Use.User == UserKind.Trigger && replaced.Any(routine => routine.Id == one.Use.Part));
        foreach (var table in uses.Select(static one => one.User).DistinctBy(static table => table.Id))
        {
            if (!TemporaryNames.IsTable(table.Spec.Name))
            {
                plan.Add(new DefinitionStep.OnDefinition(new(table, table.Spec), "changeTrigger"));
            }
        }
    }

    private TableInfo? RecordOf(string name) =>
        catalog.HasTable(name) && catalog.InfoOf(name) is { Spec.Kind: RecordKind.Routines } record ? record : null;

    private ImmutableArray<RoutineSpec> SpecsOf(string name) =>
        _changed.TryGetValue(name, out var routines) ? routines : RecordOf(name)?.Spec.Routines ?? [];

    private string? CommentOf(SqlRoutine? routine) => routine is null ? null
        : SpecsOf(StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name)).First(one => one.Id == routine.Id).Comment;

    private void CheckSettings(RoutineSyntax routine)
    {
        foreach (var (name, value) in routine.Settings)
        {
            SessionContext.CheckMayChange(name, isInCode: true);
            SessionSettings.Read(name, value);
            if (catalog.Version < ClusterVersion.Fourth)
            {
                throw new SqlException(SqlStates.WrongObjectState, $"SET {name} for a function needs the newest build on all nodes");
            }
        }
    }

    private void Put(string schema, RoutineSyntax routine, int? id, string? comment)
    {
        CheckSettings(routine);
        var name = StoredRoutines.NameOf(schema, routine.Name);
        RefuseChangeOfIndexed(name, id, RoutinePrinter.Print(routine, schema: null));
        var others = SpecsOf(name).RemoveAll(one => one.Id == id);
        id ??= 1 + others.Select(static one => one.Id).DefaultIfEmpty().Max();
        _changed[name] = [.. others.Add(new(id.Value, RoutinePrinter.Print(routine, schema: null), comment)).OrderBy(static one => one.Id)];
    }

    // An index has its own copy of the body.
    private void RefuseChangeOfIndexed(string name, int? id, string text)
    {
        if (RecordOf(name) is { } record && record.Spec.Routines.Any(one => one.Id == id && one.Text != text)
            && catalog.Objects.UsesOf(record.Identity).Any(one => one.Use.User == UserKind.Index && one.Use.Part == id))
        {
            throw SqlException.Unsupported("a change of a function that an index calls");
        }
    }

    private void Remove(SqlRoutine routine)
    {
        var name = StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name);
        if (catalog.Objects.UsesOf(RecordOf(name)!.Identity).Any(one => one.Use.Part == routine.Id))
        {
            throw SqlException.Unsupported("another name or schema for a function that a view, trigger, index or aggregate calls");
        }

        _changed[name] = SpecsOf(name).RemoveAll(one => one.Id == routine.Id);
    }

    private void Create(CreateRoutineStatement create)
    {
        var schema = QualifiedNames.SchemaOf(catalog.NewNameOf(create.Name));
        var tested = RoutineRules.Normalize(TextSearchResults.AsText(create.Routine), _names, context);
        var routine = tested with { Result = TextSearchResults.Of(create.Routine) ?? tested.Result };
        var former = RoutineLookup.FindTwin(schema, routine, _names);
        if (former is not null)
        {
            RoutineRules.CheckReplacement(create.Replaces ? former.Syntax : throw Exists(routine), routine);
        }

        if (routine.Aggregate is null && catalog.Connection?.Settings.GetValueOrDefault("check_function_bodies") != "off")
        {
            var notices = BodyCheck.Run(tested, catalog.ForRoutine(routine), context);
            plan.Notices.AddRange(notices.Union(new CodeWarnings(catalog, context).OfRoutine(schema, tested), StringComparer.Ordinal));
        }

        Put(schema, routine, former?.Id, CommentOf(former));
    }

    private void Drop(DropRoutineStatement drop)
    {
        foreach (var reference in drop.Routines)
        {
            try
            {
                var routine = RoutineLookup.Find(reference, _names);
                RefuseAggregate(routine, isRefused: reference.Kind == "function", "DROP");
                plan.Drops.Add(new(_names.RecordOfRoutines(routine.Schema, routine.Syntax.Name)!, drop.Cascades, routine.Id));
            }
            catch (SqlException missing)
                when (missing.State is SqlStates.UndefinedFunction or SqlStates.UndefinedSchema or SqlStates.UndefinedObject)
            {
                plan.Skip(drop.IfExists, missing);
            }
        }
    }

    private void Alter(AlterRoutineStatement alter, SqlRoutine routine)
    {
        RefuseAggregate(routine, isRefused: !alter.Options.IsEmpty, "CREATE OR REPLACE");
        var schema = catalog.CheckSchema(alter.NewSchema) is { } wrong ? throw wrong : alter.NewSchema?.Text ?? routine.Schema;
        var next = alter.Options.Aggregate(routine.Syntax, static (before, option) => option(before));
        (next, var comment) = (next with { Name = alter.NewName?.Text ?? next.Name }, CommentOf(routine));
        RoutineRules.CheckOptions(next);
        if (alter.NewName is not null || schema != routine.Schema)
        {
            Remove(RoutineLookup.FindTwin(schema, next, _names) is null ? routine : throw Exists(next));
            Put(schema, next, id: null, comment);
        }
        else if (next != routine.Syntax)
        {
            Put(schema, next, routine.Id, comment);
        }
    }
}
