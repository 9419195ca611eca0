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
        var next = TableExpressions.Relink(WithMovedFunctions(WithSignatures(user)), Current);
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

        return SerialLinks.Find(link, Objects) ?? link;
    }

    private TableDescriptor WithMovedFunctions(TableDescriptor user)
    {
        if (ObjectUses.Of(user).All(use => Moved(use) == use))
        {
            return user;
        }

        var spec = user.Spec with
        {
            Uses = [.. user.Spec.Uses.Select(Moved)],
            Indexes = [.. user.Spec.Indexes.Select(index => index with { Functions = [.. index.Functions.Select(Moved)] })],
        };
        if (spec.View is { } view)
        {
            spec = spec with { View = view with { Names = [.. view.Names.Select(name => name with { Record = RecordOf(name) })] } };
        }

        return user with { Spec = spec };

        ObjectUse Moved(ObjectUse use) => PlaceOf(use.Record, use.Part) is var (record, id) ? use with { Record = record, Part = id } : use;

        long RecordOf(ViewName name) =>
            user.Spec.Uses.Where(use => use.Record == name.Record).Select(use => Moved(use).Record).FirstOrDefault(name.Record);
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

        return (before.FindRecord(use.Record)?.Spec.Name, Objects.FindRecord(use.Record)?.Spec.Name) is ({ } old, { } name) && old != name
            ? WithType(routine, type => WithName(type, old, name))
            : routine;
    }
}
