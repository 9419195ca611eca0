using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Sql;

/// <summary>The single changes of an existing table. Each adds a step to the plan, and changes the draft in the same way.</summary>
internal sealed class TableSteps(TableDraft table, DefinitionPlan plan)
{
    public TableDraft Table => table;

    public DefinitionPlan Plan => plan;

    public DefinitionStep.OnTable StepOf(TableAlteration alteration) => new(new AlterTable(table.Name, alteration));

    /// <summary>Adds only the step.</summary>
    public void Alter(TableAlteration alteration, TableAlteration? undo = null) =>
        plan.Add(StepOf(alteration) with { Undo = undo is null ? null : StepOf(undo) });

    public void AddColumn(ColumnSpec column, (string Code, string Notice)? excuse = null)
    {
        table.AddColumn(column, plan.Offset);
        plan.Add(new DefinitionStep.OnTable(new ChangeTable(table.Name, new([column])))
        {
            // With an excuse, the column may be that of another request.
            Undo = excuse is null ? StepOf(new TableAlteration.DropColumn(column.Name)) : null,
            Excuse = excuse,
        });
    }

    /// <summary>Drops a column with the checks and indexes that use it.</summary>
    public void DropColumn(ColumnSpec column)
    {
        foreach (var index in table.Spec.Indexes.Where(index => index.ColumnNames().Concat(index.Storing).Contains(column.Name)))
        {
            DropIndex(index.Name);
        }

        Alter(new TableAlteration.DropColumn(column.Name));
        table.Spec = table.Spec with
        {
            Columns = table.Spec.Columns.RemoveAll(one => one.Name == column.Name),
            Checks = table.Spec.Checks.RemoveAll(check => Uses(check, column)),
        };
    }

    public void SetDefault(ColumnSpec column)
    {
        static TableAlteration.SetDefault To(ColumnSpec column) => new(column.Name, column.Default ?? Datum.Null, column.DefaultFunction);
        Alter(To(column), undo: To(table.FindColumn(column.Name)!));
        table.SetColumn(column);
    }

    public void SetSequence(string name, ColumnSequence? sequence)
    {
        var column = table.FindColumn(name)!;
        var set = new TableAlteration.SetSequence(name, sequence);
        Alter(set, undo: column.Sequence is null ? set with { Sequence = null } : null);
        table.SetColumn(column with { Sequence = sequence });
    }

    public void ForbidNull(string name, SqlException? violation = null)
    {
        if (table.FindColumn(name) is { Nullable: true } column)
        {
            plan.Add(new DefinitionStep.Operation(new ForbidNull(table.Name, name))
            {
                Undo = StepOf(new TableAlteration.AllowNull(name)),
                Violation = violation,
            });
            table.SetColumn(column with { Nullable = false });
        }
    }

    public void AllowNull(string name)
    {
        if (table.FindColumn(name) is { Nullable: false } column)
        {
            plan.Add(StepOf(new TableAlteration.AllowNull(name)) with
            {
                Undo = new DefinitionStep.Operation(new ForbidNull(table.Name, name)),
            });
            table.SetColumn(column with { Nullable = true });
        }
    }

    public void AddIndex(IndexSpec index, (string Code, string Notice)? excuse = null)
    {
        table.AddIndex(index, plan.Offset);
        plan.Add(StepOf(new IndexWork.Add(index)) with { Undo = StepOf(new IndexWork.Drop(index.Name)), Excuse = excuse });
    }

    public void DropIndex(string name, (string Code, string Notice)? excuse = null)
    {
        plan.Add(StepOf(new IndexWork.Drop(name)) with { Excuse = excuse });
        table.Spec = table.Spec with { Indexes = table.Spec.Indexes.RemoveAll(index => index.Name == name) };
    }

    /// <summary>Adds the step for a check that the draft has already.</summary>
    public void AddCheck(CheckSpec check) => plan.Add(
        new DefinitionStep.Operation(new AddCheck(table.Name, check)) { Undo = StepOf(new TableAlteration.DropCheck(check.Name)) });

    public void DropCheck(string name)
    {
        var check = table.Spec.Checks.First(one => one.Name == name);
        plan.Add(StepOf(new TableAlteration.DropCheck(name)) with { Undo = new DefinitionStep.Operation(new AddCheck(table.Name, check)) });
        table.Spec = table.Spec with { Checks = table.Spec.Checks.Remove(check) };
    }

    /// <summary>Names the stored key as a constraint. With an empty name it is none.</summary>
    public void NamePrimaryKey(string name)
    {
        Alter(new TableAlteration.NamePrimaryKey(name), new TableAlteration.NamePrimaryKey(PrimaryKeys.NameOfStored(table.Spec) ?? ""));
        table.Spec = table.Spec with { PrimaryKeyName = name };
    }

    private bool Uses(CheckSpec check, ColumnSpec column) =>
        table.ColumnsIn(table.Bind(SchemaExpressions.Parse(check.Expression))).Contains(column.Name);

    private DefinitionStep.Operation StepOf(IndexWork work) => new(new WorkOnIndex(table.Name, work));
}
