using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Ends a statement by updating the users of the objects that it has renamed. Most users refer to them by id, and only show the new name.
/// The ids change in two cases: a renamed function moves to the record of its new name, and a detached serial gets a record. Pure.
/// </summary>
/// <param name="edits">The changes of the statement.</param>
/// <param name="before">The objects before the statement.</param>
/// <param name="database">Their database.</param>
internal sealed class NameUpdates(CatalogEdits edits, ObjectGraph before, string database)
{
    private ObjectGraph Objects => ObjectGraph.Of(edits.View, database);

    /// <summary>Returns null, or the error that refuses the statement.</summary>
    public GeoError? Apply()
    {
        var users = edits.Changed.Values.SelectMany(record => Objects.UsesOf(record.Identity)).Select(static one => one.User.Identity);
        return users.Distinct().ToList().Select(Update).FirstOrDefault(static error => error is not null);
    }

    private static DeclaredType WithName(DeclaredType type, string former, string name)
    {
        if (type.Name is not [var schema, var local] || QualifiedNames.Join(schema.Text, local.Text) != former)
        {
            return type;
        }

        var text = $"{Identifiers.Quote(QualifiedNames.SchemaOf(name))}.{Identifiers.Quote(QualifiedNames.LocalOf(name))}";
        return type with { Text = type.Type is { IsArray: true } ? $"{text}[]" : text };
    }

    private static RoutineSyntax WithType(RoutineSyntax routine, Func<DeclaredType, DeclaredType> change)
    {
        var next = WithFunctions(routine, one => one.Parameters is { } inputs ? one with { Parameters = WithAll(inputs) } : one);
        return next with
        {
            Parameters = WithAll(routine.Parameters),
            Result = routine.Result is { } result ? change(result) : null,
            Aggregate = next.Aggregate is { } aggregate ? aggregate with { State = change(aggregate.State) } : null,
        };

        ImmutableArray<RoutineParameter> WithAll(ImmutableArray<RoutineParameter> all) =>
            [.. all.Select(one => one with { Type = change(one.Type) })];
    }

    private static RoutineSyntax WithFunctions(RoutineSyntax routine, Func<RoutineReference, RoutineReference> change) =>
        routine.Aggregate is not { } aggregate ? routine : routine with
        {
            Aggregate = aggregate with { Step = change(aggregate.Step), Final = aggregate.Final is { } final ? change(final) : null },
        };

    private static RoutineReference WithName(RoutineReference reference, SqlRoutine former, SqlRoutine next)
    {
        var inputs = former.Syntax.Parameters.Where(static one => one.IsInput).Select(static one => one.Type.Text);
        if (reference.RoutineName != new RoutineName(former.Schema, former.Syntax.Name)
            || reference.Parameters?.Select(static one => one.Type.Text).SequenceEqual(inputs) != true)
        {
            return reference;
        }

        var schema = new Identifier(next.Schema, IsQuoted: true, Offset: 0);
        return reference with { Name = reference.Name with { Schema = schema, Name = schema with { Text = next.Syntax.Name } } };
    }

    private static SqlRoutine? FindRoutine(ObjectGraph objects, (long Record, int Id) routine) =>
        StoredRoutines.In(objects.FindRecord(routine.Record)?.Spec).FirstOrDefault(one => one.Id == routine.Id);

    private GeoError? Update(long identity)
    {
        var user = HeldTables.WithoutHold(Objects.FindRecord(identity)!);
        var next = TableExpressions.Relink(WithMovedUses(WithSignatures(user)), Current);
        return ReferenceEquals(next, user) ? null : edits.Apply(new(new DefinitionChange(user, next.Spec)));
    }

    private (long Record, int Id) PlaceOf(long record, int id) =>
        edits.MovedRoutines.TryGetValue((record, id), out var moved) ? (edits.View.Tables[(database, moved.Record)].Info.Identity, moved.Id)
        : (record, id);

    private ObjectLink Current(ObjectLink link)
    {
        if (link.Kind == LinkKind.Function)
        {
            var place = PlaceOf(link.Record, link.Part);
            return FindRoutine(Objects, place) is not { } routine ? link
                : new(link.Kind, place.Record, place.Id, QualifiedNames.Join(routine.Schema, routine.Syntax.Name));
        }

        return link.Kind == LinkKind.Column && TableFields.Find(Objects.FindRecord(link.Record), link.Part) is var (_, name)
            ? link with { Name = name }
            : SerialLinks.Find(link, Objects) ?? link;
    }

    private TableDescriptor WithMovedUses(TableDescriptor user)
    {
        if (user.Spec.Uses.Concat(user.Spec.Indexes.SelectMany(static index => index.Functions)).All(use => Moved(use) == use))
        {
            return user;
        }

        var spec = user.Spec with
        {
            Uses = [.. user.Spec.Uses.Select(Moved).Distinct()],
            Indexes = [.. user.Spec.Indexes.Select(index => index with { Functions = [.. index.Functions.Select(Moved)] })],
            View = user.Spec.View is { } view ? view with { Names = [.. view.Names.Select(Moved)] } : null,
        };
        return user with { Spec = spec };
    }

    private ViewName Moved(ViewName name)
    {
        if (name.Gap is ViewGap.Field or ViewGap.Fields || before.FindRecord(name.Record) is not { } record)
        {
            return name;
        }

        var use = Moved(ObjectUses.UseOf(name, record));
        return name with { Record = use.Record, Part = use.Part, Alias = use.Index ?? name.Alias };
    }

    private ObjectUse Moved(ObjectUse use)
    {
        if (use.IsOfSerial && Current(new(LinkKind.Sequence, use.Record, use.Part, Name: "")) is { Part: ObjectUse.Whole } detached)
        {
            return new(detached.Record, ObjectUse.Whole, use.User, use.UserId);
        }

        if (use.Index is { } name && before.FindRecord(use.Record) is { } former && Objects.FindRecord(use.Record) is { } next)
        {
            var id = former.IndexStates.Where((_, i) => former.Spec.Indexes[i].Name == name).FirstOrDefault()?.Id;
            return use with { Index = next.Spec.Indexes.Where((_, i) => next.IndexStates[i].Id == id).FirstOrDefault()?.Name ?? name };
        }

        var (record, part) = PlaceOf(use.Record, use.Part);
        return use with { Record = record, Part = part };
    }

    // A signature has the names of its types, and an aggregate also has the names of its functions.
    private TableDescriptor WithSignatures(TableDescriptor user)
    {
        var stored = user.Spec.Routines;
        var next = StoredRoutines.In(user.Spec).Zip(stored, (routine, spec) =>
        {
            var syntax = user.Spec.Uses.Where(use => use.UserId == routine.Id).Aggregate(routine.Syntax, WithNameOf);
            return ReferenceEquals(syntax, routine.Syntax) ? spec : spec with { Text = RoutinePrinter.Print(syntax, schema: null) };
        }).ToImmutableArray();
        return next.SequenceEqual(stored) ? user : user with { Spec = user.Spec with { Routines = next } };
    }

    private RoutineSyntax WithNameOf(RoutineSyntax routine, ObjectUse use)
    {
        if (FindRoutine(before, (use.Record, use.Part)) is { } former)
        {
            var next = FindRoutine(Objects, PlaceOf(use.Record, use.Part));
            return next is null || (next.Schema, next.Syntax.Name) == (former.Schema, former.Syntax.Name) ? routine
                : WithFunctions(routine, one => WithName(one, former, next));
        }

        return (NameIn(before), NameIn(Objects)) is ({ } old, { } name) && old != name
            ? WithType(routine, type => WithName(type, old, name))
            : routine;

        string? NameIn(ObjectGraph objects) => objects.FindRecord(use.Record) is { } record ? RowlessObjects.NameInSql(record.Spec) : null;
    }
}
