using OrleansGeo.Requests;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements about functions, procedures and aggregates. Each changed record is one subcommand.</summary>
internal sealed class RoutinePlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    private readonly OrderedDictionary<string, ImmutableArray<RoutineSpec>> _changed = [];
    private readonly StoreCatalog _names = catalog.ForQueries();
    private (string Record, int Id, RoutinePlace Place)? _moved;
    private Func<Expression, Expression>? _withDefaults;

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
            plan.Add(SubcommandOf(name, routines, "changeFunction"));
            UpdateCallers(name, routines);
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

    private Subcommand SubcommandOf(string name, ImmutableArray<RoutineSpec> routines, string action)
    {
        if (routines.Sum(static one => one.Text.Length + (one.Comment?.Length ?? 0)) > StoredRoutines.CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the functions with one name can have {StoredRoutines.CharsMax} characters");
        }

        if (RecordOf(name) is { } record)
        {
            var next = routines.IsEmpty ? null : WithDefaults(SignatureUses.With(record.Spec, routines, catalog));
            (int, RoutinePlace)? moved = _moved is { } one && one.Record == name ? (one.Id, one.Place) : null;
            return new Subcommand.OnDefinition(new(record, next) { Moved = moved }, action);
        }

        var spec = SignatureUses.With(RowlessObjects.TableOf(name, RecordKind.Routines), routines, catalog);
        return new Subcommand.OnTable(new CreateTable(catalog.Database.Name, TemporarySpecs.NearConnection(spec, catalog, context)));
    }

    // No write asks the range of a function. So the ranges of the tables must refuse the nodes that have its former code.
    private void UpdateCallers(string name, ImmutableArray<RoutineSpec> routines)
    {
        if (RecordOf(name) is not { } record)
        {
            return;
        }

        var replaced = record.Spec.Routines.Where(old => routines.Any(one => one.Id == old.Id && one.Text != old.Text));
        var uses = catalog.Objects.UsesOf(record.Identity)
            .Where(one => one.Use.User is not (UserKind.Record or UserKind.Index) && replaced.Any(routine => routine.Id == one.Use.Part));
        foreach (var user in uses.Select(static one => one.User).Where(one => one.Id != record.Id).DistinctBy(static one => one.Id))
        {
            if (_withDefaults is not null || !(TemporaryNames.IsTable(user.Spec.Name) || user.Spec.Kind == RecordKind.Routines))
            {
                plan.Add(new Subcommand.OnDefinition(new(user, WithDefaults(user.Spec)), "changeTrigger"));
            }
        }
    }

    private TableDescriptor? RecordOf(string name) =>
        catalog.HasTable(name) && catalog.InfoOf(name) is { Spec.Kind: RecordKind.Routines } record ? record : null;

    private ImmutableArray<RoutineSpec> SpecsOf(string name) =>
        _changed.TryGetValue(name, out var routines) ? routines : RecordOf(name)?.Spec.Routines ?? [];

    private string? CommentOf(SqlRoutine? routine) => routine is null ? null
        : SpecsOf(StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name)).First(one => one.Id == routine.Id).Comment;

    private void CheckSettings(RoutineSyntax routine)
    {
        foreach (var (name, value) in routine.Settings)
        {
            SessionSettings.CheckMayChange(name, isInCode: true);
            SessionSettings.Read(name, value);
            if (catalog.Version < ClusterVersion.Fourth)
            {
                throw new SqlException(SqlStates.WrongObjectState, $"SET {name} for a function needs the newest build on all nodes");
            }
        }
    }

    private RoutinePlace Put(string schema, RoutineSyntax routine, int? id, string? comment)
    {
        CheckSettings(routine);
        var (name, text) = (StoredRoutines.NameOf(schema, routine.Name), RoutinePrinter.Print(routine, schema: null));
        RefuseChangeOfIndexed(name, id, text);
        var others = SpecsOf(name).RemoveAll(one => one.Id == id);
        id ??= 1 + others.Select(static one => one.Id).DefaultIfEmpty().Max();
        var spec = new RoutineSpec(id.Value, text, comment) { Defaults = StoredRoutines.DefaultsOf(routine) };
        _changed[name] = [.. others.Add(spec).OrderBy(static one => one.Id)];
        return new(name, id.Value);
    }

    // If one default has a part that no tree can store, each call binds all of them from their texts.
    private RoutineSyntax WithBoundDefaults(RoutineSyntax routine)
    {
        var (binder, types) = (new DefinitionBinder(catalog, context), DeclaredTypes.OfParameters(routine, _names));
        if (!binder.StoresTrees || routine.Parameters.Zip(types).Any(static one => one.First.Default is not null && one.Second.HasRecords))
        {
            return routine;
        }

        try
        {
            var bound = routine with { Parameters = [.. routine.Parameters.Zip(types, Bind)] };
            return StoredRoutines.DefaultsOf(bound).IsEmpty ? routine : bound;
        }
        catch (SqlException refusal) when (refusal.State == SqlStates.FeatureNotSupported)
        {
            return routine;
        }

        RoutineParameter Bind(RoutineParameter one, SqlType type) =>
            one.Default is null ? one : one with { BoundDefault = binder.Bind(one.Default, ExpressionPlace.OfDefault(type)) };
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

    // The tree of a call has copies of the defaults of the parameters.
    private void FollowDefaults(SqlRoutine former, RoutineSyntax next)
    {
        var (record, binder) = (_names.RecordOfRoutines(former.Schema, former.Syntax.Name)!, new DefinitionBinder(catalog, context));
        var inputs = former.Syntax.Parameters.Where(static one => one.IsInput).Zip(next.Parameters.Where(static one => one.IsInput));
        var changed = inputs.Select(static pair => pair.First.DefaultText == pair.Second.DefaultText ? null : pair.Second).ToList();
        if (changed.Exists(static one => one is not null))
        {
            _withDefaults = tree => tree.RewriteUp(node =>
                node is FunctionCall call && (call.Link.Record, call.Link.Part) == (record.Identity, former.Id)
                    ? call.WithChildren([.. call.Arguments.Select((one, i) => call.Defaults.Contains(i) ? Next(one, changed[i]) : one)])
                    : node);
        }

        Expression Next(Expression copy, RoutineParameter? parameter) => parameter is null ? copy : SchemaExpressions.Assign(
            parameter.BoundDefault ?? binder.Bind(parameter.Default!, ExpressionPlace.OfDefault(copy.Type)), copy.Type);
    }

    private TableSpec WithDefaults(TableSpec user) => _withDefaults is { } change
        ? TableExpressions.Map(user, one => one.Tree is { NeedsSql: true } ? one.With(change(one.Bind(user)), user, storesTree: true) : one)
        : user;

    private void Move(SqlRoutine routine, string schema, RoutineSyntax next)
    {
        if (RoutineLookup.FindTwin(schema, next, _names) is not null)
        {
            throw Exists(next);
        }

        var (name, comment) = (StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name), CommentOf(routine));
        var views = catalog.Objects.UsesOf(RecordOf(name)!.Identity)
            .Where(one => one is { User.Spec.View: not null, Use.User: UserKind.Record } && one.Use.Part == routine.Id);
        foreach (var (view, _) in views)
        {
            plan.Add(new Subcommand.OnDefinition(new(view, ViewQuery.BeforeRenameOfFunction(view, catalog, context)), "changeView"));
        }

        _changed[name] = SpecsOf(name).RemoveAll(one => one.Id == routine.Id);
        _moved = (name, routine.Id, Put(schema, next, id: null, comment));
    }

    private void Create(CreateRoutineStatement create)
    {
        var schema = QualifiedNames.SchemaOf(catalog.NewNameOf(create.Name));
        var tested = RoutineRules.Normalize(TextSearchResults.AsText(create.Routine), _names, context);
        var routine = tested with { Result = TextSearchResults.Of(create.Routine) ?? tested.Result };
        var former = RoutineLookup.FindTwin(schema, routine, _names);
        if (former is not null)
        {
            if (!create.Replaces)
            {
                throw Exists(routine);
            }

            RoutineRules.CheckReplacement(former.Syntax, routine);
        }

        if (routine.Aggregate is null && catalog.Connection?.Settings.GetValueOrDefault("check_function_bodies") != "off")
        {
            var notices = BodyCheck.Run(tested, catalog.ForRoutine(routine), context);
            plan.Notices.AddRange(notices.Union(new CodeWarnings(catalog, context).OfRoutine(schema, tested), StringComparer.Ordinal));
        }

        routine = WithBoundDefaults(routine);
        Put(schema, routine, former?.Id, CommentOf(former));
        if (former is not null)
        {
            FollowDefaults(former, routine);
        }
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
        catalog.RequireSchema(alter.NewSchema);
        var schema = alter.NewSchema?.Text ?? routine.Schema;
        if (TemporaryNames.IsSchema(routine.Schema) && schema != routine.Schema)
        {
            throw SqlException.Unsupported("moving a temporary function to another schema", alter.Offset);
        }

        var next = alter.Options.Aggregate(routine.Syntax, static (before, option) => option(before));
        (next, var comment) = (next with { Name = alter.NewName?.Text ?? next.Name }, CommentOf(routine));
        RoutineRules.CheckOptions(next);
        if (alter.NewName is not null || schema != routine.Schema)
        {
            Move(routine, schema, next);
        }
        else if (next != routine.Syntax)
        {
            Put(schema, next, routine.Id, comment);
        }
    }
}
