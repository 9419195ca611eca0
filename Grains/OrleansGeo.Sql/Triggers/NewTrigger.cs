using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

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
        var condition = create.Condition is null ? null : Store(create.Condition);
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
        Spec = new(
            id, create.Name.Text, create.IsBefore, create.IsForRows, create.Events, columns, condition, create.Arguments, IsDisabled: false,
            TransitionOf(isNew: false), TransitionOf(isNew: true));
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
        var id = _table.ColumnIds[_table.IndexOf(_draft.ColumnOf(column).Name)];
        _usedColumns.Add(id);
        return id;
    }

    private Expression Bind(ExpressionSyntax condition, EvaluationContext context) =>
        TriggerCondition.Bind(condition, StoredTriggers.Describe(_table), context);

    private string Store(WrittenExpression written)
    {
        var (offset, context) = (written.Syntax.Offset, _draft.Context);
        SchemaExpressions.RefuseSubqueries(written.Text, "trigger WHEN condition", offset);
        var text = TypeMentions.Replace(written.Text, (schema, name) => QualifiedNameOf(schema, name, offset));
        var bound = Bind(text == written.Text ? written.Syntax : SchemaExpressions.Parse(text), context);
        if (bound.Contains(static node => node is WaitingCall))
        {
            throw SqlException.Unsupported("this function in the condition of a trigger", offset);
        }

        if (bound.FindColumns().Select(column => MistakeOf(column.Column)).FirstOrDefault(static one => one is not null) is { } mistake)
        {
            throw Invalid($"the condition of {mistake}", offset);
        }

        var stored = TypedLiterals.FixTimes(text, context, () => Bind(SchemaExpressions.Parse(text), context));
        return TriggerCondition.ReplaceColumns(stored, name => $"${Use(new(name.Text, IsQuoted: true, offset))}");
    }

    // The text is bound again without a search path, so it can name only the enums of its columns, with their schemas.
    private string? QualifiedNameOf(string? schema, string name, int offset)
    {
        if ((schema is null && TypeNames.IsBuiltIn(name)) || TypeResolution.In(_draft.Catalog)(schema, name) is not { } type)
        {
            return null;
        }

        if (!_table.Spec.Columns.Any(column => type.Definition!.Equals(RowLayout.TypeOf(column).Sql.Definition)))
        {
            throw SqlException.Unsupported($"in a trigger, a cast to {type}, which is not the enum of one of its columns,", offset);
        }

        return type.QualifiedName;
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
