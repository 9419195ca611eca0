using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Definitions;

/// <summary>A trigger for one kind of change. Rows have all columns, but its function sees no hidden ones. Pure.</summary>
internal sealed class BoundTrigger
{
    private readonly TableEvent _change;
    private readonly SqlRoutine _function;
    private readonly int[] _shown;
    private readonly RecordShape _shape;
    private readonly Dictionary<string, Constant> _facts;

    public BoundTrigger(TableEvent change, SqlTable table, TriggerSpec spec, ObjectGraph objects)
    {
        (_change, Spec, _function) = (change, spec, StoredTriggers.FunctionOf(change.Table, spec, objects));
        Condition = TriggerConditions.Bind(spec, change.Table);
        _shown = [.. Enumerable.Range(0, table.Columns.Length).Where(position => !table.Columns[position].IsHidden)];
        _shape = new([.. _shown.Select(at => new RecordField(table.Columns[at].Name, table.Columns[at].Type))], table.LocalName);
        var arguments = spec.Arguments.IsEmpty ? default : SqlValue.Array([.. spec.Arguments.Select(SqlValue.Text)], lowerBound: 0);
        _facts = new(StringComparer.Ordinal)
        {
            ["tg_name"] = new(SqlValue.Text(spec.Name), SqlType.Identifier),
            ["tg_when"] = new(SqlValue.Text(StoredTriggers.TimingOf(change.Table, spec)), SqlType.Text),
            ["tg_level"] = new(SqlValue.Text(StoredTriggers.LevelOf(spec)), SqlType.Text),
            ["tg_op"] = new(SqlValue.Text(StoredTriggers.WordOf(change.Kind)), SqlType.Text),
            ["tg_relid"] = new(SqlValue.Int64(ObjectOids.Of(change.Table.Identity)), SqlType.Oid),
            ["tg_relname"] = new(SqlValue.Text(table.LocalName), SqlType.Identifier),
            ["tg_table_name"] = new(SqlValue.Text(table.LocalName), SqlType.Identifier),
            ["tg_table_schema"] = new(SqlValue.Text(table.Schema), SqlType.Identifier),
            ["tg_nargs"] = new(SqlValue.Int64(spec.Arguments.Length), SqlType.Integer),
            ["tg_argv"] = new(arguments, SqlType.Text.ToArray()),
        };
    }

    public TriggerSpec Spec { get; }

    public TableEvent Change => _change;

    /// <summary>Null if it has none. It names no row that the change lacks.</summary>
    public Expression? Condition { get; }

    public BoundRoutine CallFor(SqlValue[]? old, SqlValue[]? next) => new(_function, [], SqlType.Record)
    {
        TriggerVariables = new Dictionary<string, Constant>(_facts, StringComparer.Ordinal)
        {
            ["old"] = RecordOf(old, hidesComputed: false),
            ["new"] = RecordOf(next, hidesComputed: Spec.IsBefore && _change is { Kind: TriggerEvent.Update, Table.Spec.View: null }),
        },
    };

    /// <summary>Checks a row that its function has returned, and copies it to the new row, if there is one.</summary>
    public void Take(SqlValue returned, SqlValue[]? next, EvaluationContext context)
    {
        var row = RecordValue.Of(returned);
        if (!row.Shape.Fields.Select(static one => one.Type.Plain).SequenceEqual(_shape.Fields.Select(static one => one.Type.Plain)))
        {
            throw new SqlException(SqlStates.DatatypeMismatch, $"the trigger \"{Spec.Name}\" returns a row that does not fit its table");
        }

        for (var i = 0; i < _shown.Length && next is not null; i++)
        {
            next[_shown[i]] = Assignments.Convert(new(row.Shape.Fields[i].Type, row.Values[i]), _shape.Fields[i].Type, context);
        }
    }

    private Constant RecordOf(SqlValue[]? row, bool hidesComputed)
    {
        return new(row is null ? default : RecordValue.Create(_shape, Array.ConvertAll(_shown, ValueAt)), _shape.ToType());

        SqlValue ValueAt(int position) => hidesComputed && StoredTriggers.IsComputed(_change.Table, position) ? default : row[position];
    }
}
