using OrleansGeo.Schema;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Checks a CREATE TRIGGER, and converts it to the stored form. Pure.</summary>
internal sealed class NewTrigger
{
    private readonly TableDraft _draft;
    private readonly TableDescriptor _table;
    private readonly CreateTriggerStatement _create;
    private readonly SortedSet<int> _usedColumns = [];

    /// <summary>Converts a statement, or fails with a <see cref="SqlException"/>.</summary>
    public NewTrigger(TableDraft draft, CreateTriggerStatement create, int id)
    {
        (_draft, _table, _create) = (draft, draft.Catalog.InfoOf(draft.Spec.Name), create);
        TriggerRules.Check(create, isOnView: _table.Spec.View is not null);
        var binder = new DefinitionBinder(draft.Catalog, draft.Context);
        var condition = create.Condition is null ? null : binder.Bind(create.Condition, TriggerConditions.PlaceIn(_table.Spec));
        var routine = RoutineLookup.Find(new("function", create.Function, []), draft.Catalog.ForQueries());
        if (routine.Syntax.Result is not { IsTrigger: true })
        {
            throw Invalid($"function {routine.Syntax.Name} must return type trigger", create.Function.Offset);
        }

        ImmutableArray<int> columns = [.. create.Columns.Select(Use)];
        if (columns.Distinct().Count() < columns.Length)
        {
            throw new SqlException(SqlStates.DuplicateColumn, "the trigger names a column twice", create.Columns[^1].Offset);
        }

        Function = draft.Catalog.InfoOf(StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name));
        var spec = new TriggerSpec(
            id, create.Name.Text, create.IsBefore, create.IsForRows, create.Events, columns, Condition: null, create.Arguments,
            IsDisabled: false, TransitionOf(isNew: false), TransitionOf(isNew: true));
        Spec = condition is null ? spec : WithCondition(spec, condition, binder.StoresTrees);
        Uses =
        [
            new(Function.Identity, routine.Id, UserKind.Trigger, id),
            .. _usedColumns.Select(column => new ObjectUse(_table.Identity, column, UserKind.Trigger, id)),
        ];
    }

    public TriggerSpec Spec { get; }

    public ImmutableArray<ObjectUse> Uses { get; }

    /// <summary>The record of its function.</summary>
    public TableDescriptor Function { get; }

    private static SqlException Invalid(string message, int offset) => new(SqlStates.InvalidObjectDefinition, message, offset);

    private string? TransitionOf(bool isNew) =>
        _create.Transitions.Where(one => one.IsNew == isNew).Select(static one => one.Name.Text).FirstOrDefault();

    private int Use(Identifier column)
    {
        // No column of a view can be dropped.
        if (_table.Spec.View is not null)
        {
            return StoredTriggers.IdOf(_table, ViewPlanner.PositionOf(_table, column));
        }

        var id = _table.ColumnIds[_table.IndexOf(_draft.ColumnOf(column).Name)];
        _usedColumns.Add(id);
        return id;
    }

    private TriggerSpec WithCondition(TriggerSpec trigger, Expression bound, bool storesTree)
    {
        var offset = _create.Condition!.Syntax.Offset;
        if (bound.Contains(static node => node is LinkedCall { Link.Kind: LinkKind.Sequence }))
        {
            throw SqlException.Unsupported("a sequence in the condition of a trigger, other than in a function that it calls,", offset);
        }

        if (bound.ColumnIds().Select(MistakeOf).FirstOrDefault(static one => one is not null) is { } mistake)
        {
            throw Invalid($"the condition of {mistake}", offset);
        }

        _usedColumns.UnionWith(bound.NamedColumnIds().Select(id => _table.ColumnIds[id % _table.ColumnIds.Length]));
        return TriggerConditions.With(trigger, bound, _table, storesTree);
    }

    // Returns null if the condition may read a column.
    private string? MistakeOf(int column) => (column - _table.ColumnIds.Length) switch
    {
        _ when !_create.IsForRows => "a trigger for statements cannot read a row",
        < 0 => _create.Events.Contains(TriggerEvent.Insert) ? "an INSERT trigger cannot read OLD" : null,
        _ when _create.Events.Contains(TriggerEvent.Delete) => "a DELETE trigger cannot read NEW",
        var position when _create.IsBefore && StoredTriggers.IsComputed(_table, position) =>
            "a BEFORE trigger cannot read a generated column of NEW",
        _ => null,
    };
}
