using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// The single changes of an existing table. Each adds a subcommand to the plan, and changes the draft in the same way. A dropped column
/// leaves the draft at once, but the table only in <see cref="Finish"/>: where they run one by one, a later subcommand may still fail.
/// </summary>
internal sealed class TableEditor(TableDraft table, DefinitionPlan plan)
{
    // The draft has lost these, and the table still has them.
    private readonly List<(string Name, int Offset)> _droppedColumns = [];
    private readonly List<IndexSpec> _droppedIndexes = [];
    private readonly List<(CheckSpec Check, List<string> Columns)> _droppedChecks = [];

    public TableDraft Table => table;

    public DefinitionPlan Plan => plan;

    /// <summary>The table before the statement.</summary>
    public TableDescriptor Before { get; } = table.Catalog.InfoOf(table.Spec.Name);

    public RewritePlanner Rewrite => field ??= new(Before);

    /// <summary>Gives the checks, indexes and generated columns the new types of their columns, all at once.</summary>
    /// <param name="before">The table before these got their types.</param>
    /// <exception cref="SqlException">An expression does not fit them.</exception>
    public void FollowTypes(TableSpec before)
    {
        var (after, retype) = (table.Spec, TableExpressions.WithTypesOf(table.Spec));
        table.Spec = TableExpressions.Map(after, one =>
        {
            var next = one.Kind is PlaceKind.Default or PlaceKind.Condition ? one : TableExpressions.Follow(one, before, after, retype);

            // A node of the previous release would test the rows with the former text.
            Rewrite.IsNeeded |= one.Tree is null && next != one;
            return next;
        });
    }

    /// <summary>Lets one rewrite make all changes so far, if one of them needs that.</summary>
    public void FinishRewrite()
    {
        new KeyPlanner(this).ReplaceDropped();
        if (Rewrite.IsNeeded)
        {
            Rewrite.Replace(plan, table.Spec);

            // The rewrite has replaced the subcommand that drops the key, and with it its comments.
            var lost = TableComments.Of(Before.Spec).Except(TableComments.Of(table.Spec));
            foreach (var comment in lost.Where(static one => one.Target is CommentTarget.Key or CommentTarget.KeyIndex))
            {
                plan.Add(new Subcommand.Comment(new(table.Name, comment with { Text = null })));
            }

            _droppedColumns.Clear();
            _droppedIndexes.Clear();
            _droppedChecks.Clear();
        }
    }

    public Subcommand.OnTable SubcommandOf(TableAlteration alteration) => new(new AlterTable(table.Name, alteration));

    /// <summary>Returns the subcommand for a call, with a test of whether the table has its effect.</summary>
    public Subcommand.Operation SubcommandOf(StoreRequest<OperationInfo> call, Func<TableDescriptor, bool> isInEffect) =>
        new(call, view => view.TableOf(Before.Id) is { } now && isInEffect(now.Info));

    /// <summary>Adds only the subcommand.</summary>
    public void Alter(TableAlteration alteration) => plan.Add(SubcommandOf(alteration));

    public void AddColumn(ColumnSpec column, (string Code, string Notice)? excuse = null)
    {
        FreeColumnName(column.Name);
        table.AddColumn(column, plan.Offset);
        Rewrite.NoteAdded(column);
        plan.Add(new Subcommand.OnTable(new ChangeTable(table.Name, new([column]))) { Excuse = excuse });
    }

    /// <summary>Drops a column with the constraints and indexes that use it.</summary>
    public void DropColumn(string name, bool cascades)
    {
        var indexes = table.Spec.Indexes.RemoveAll(index => !index.Uses(name));
        ForeignKeyEditor.Drop(this, key => key.Columns.Contains(name));
        ForeignKeyEditor.DropDependents(
            this, table.Spec with { Indexes = table.Spec.Indexes.RemoveRange(indexes) }, $"column {name}", cascades);
        var checks = table.Spec.Checks.RemoveAll(check => !ColumnsOf(check).Contains(name));
        if (Before.IndexOf(name) is >= 0 and var position)
        {
            plan.Drops.Add(new(Before, cascades, Before.ColumnIds[position]));
        }

        plan.Losses.AddRange(indexes.SelectMany(index => LossesOf(index.Name, cascades)));
        _droppedColumns.Add((name, plan.Offset));
        _droppedIndexes.AddRange(indexes);
        _droppedChecks.AddRange(checks.Select(check => (check, ColumnsOf(check))));
        table.Spec = table.Spec with
        {
            Columns = table.Spec.Columns.RemoveAll(one => one.Name == name),
            Indexes = table.Spec.Indexes.RemoveRange(indexes),
            Checks = table.Spec.Checks.RemoveRange(checks),
        };
    }

    /// <summary>Adds only the subcommands that rename a column. SQL keeps no former name.</summary>
    public void RenameColumn(string column, string name)
    {
        Alter(new TableAlteration.RenameColumn(column, name));
        Alter(new TableAlteration.DropFormerColumnName(column));
    }

    /// <summary>Renames a dropped column if it has the name, so that a new column can take that.</summary>
    public void FreeColumnName(string name)
    {
        var position = _droppedColumns.FindIndex(column => column.Name == name);
        if (position < 0)
        {
            return;
        }

        DropDependents();
        var aside = DefinitionNames.Generated(name, [], "dropped", IsColumnNameTaken);
        _droppedColumns[position] = (aside, _droppedColumns[position].Offset);
        RenameColumn(name, aside);
    }

    /// <summary>Gives an implicit column another name if it has this one, so that a column of the user can take that.</summary>
    public void FreeImplicitName(string name)
    {
        if (table.FindColumn(name) is not { } column || Before.IndexOf(name) < 0 || IsUsed(name)
            || table.Spec.ForeignKeys.Any(key => key.Columns.Contains(name))
            || ImplicitColumns.NextNameOf(column, IsColumnNameTaken) is not { } next)
        {
            return;
        }

        RenameColumn(name, next);
        table.RenameUnusedColumn(name, next);
        Rewrite.NoteRenamed(name, next);
        plan.Notices.Add($"the hidden column \"{name}\" is renamed to \"{next}\"");
    }

    /// <summary>Drops the indexes and checks of dropped columns now, if one of them would prevent a new type of another column.</summary>
    public void FreeColumn(string name)
    {
        if (_droppedIndexes.Exists(index => index.Uses(name)) || _droppedChecks.Exists(check => check.Columns.Contains(name)))
        {
            DropDependents();
        }
    }

    /// <summary>Adds the subcommands that drop the columns. No subcommand that rows can fail may follow.</summary>
    public void Finish()
    {
        _droppedIndexes.ForEach(index => plan.Add(DropOf(index)));
        foreach (var (name, offset) in _droppedColumns)
        {
            plan.Offset = offset;
            Alter(new TableAlteration.DropColumn(name));
        }
    }

    /// <summary>True if an index, a check or a generated column uses a column.</summary>
    public bool IsUsed(string column) => IsIndexed(column) || IsChecked(column) || GeneratedColumns.DependentsOf(table.Spec, column).Any();

    public bool IsChecked(string column) => table.Spec.Checks.Any(check => ColumnsOf(check).Contains(column));

    public bool IsIndexed(string column) => table.Spec.Indexes.Any(index => index.Uses(column));

    public void SetHidden(ColumnSpec column, bool isHidden)
    {
        Alter(new TableAlteration.SetHidden(column.Name, isHidden));
        table.SetColumn(column with { Hidden = isHidden });
    }

    public void SetDefault(ColumnSpec column)
    {
        Alter(new TableAlteration.SetDefault(column.Name, column.Default ?? Datum.Null, column.DefaultFunction) { Tree = column.Tree });
        table.SetColumn(column);
    }

    public void SetSequence(string name, ColumnSequence? sequence)
    {
        Alter(new TableAlteration.SetSequence(name, sequence));
        if (sequence is null)
        {
            Rewrite.NoteNewCounter(name);
        }

        var column = table.FindColumn(name)! with { Sequence = sequence };
        table.SetColumn(sequence is null ? column with { SequenceType = null, IdentityLimits = null, SequenceComment = null } : column);
    }

    /// <summary>Changes the options of the sequence of an identity, or restarts that of a serial.</summary>
    public void AlterSequence(ColumnSpec column, SequenceOptions options, int offset)
    {
        var next = SequenceSpecs.IdentityOf(options, column, column.Sequence!.Kind, table, offset);
        if (options != new SequenceOptions { Restart = options.Restart })
        {
            SetIdentity(column, next);
        }
        else if (next.SequenceRestart is { } value)
        {
            Alter(new TableAlteration.RestartSequence(column.Name, value));
        }
    }

    public void SetIdentity(ColumnSpec column, ColumnSpec next)
    {
        plan.Add(new Subcommand.OnSequence(new SequenceChange.SetOptions(table.Name, column, next)));
        table.SetColumn(next);
    }

    public void ForbidNull(string name, SqlException? violation = null)
    {
        if (table.FindColumn(name) is { Nullable: true } column)
        {
            var subcommand = SubcommandOf(
                new ForbidNull(table.Name, name), now => now.Spec.Columns.Any(one => one.Name == name && !one.Nullable));
            plan.Add(subcommand with { Violation = violation });
            table.SetColumn(column with { Nullable = false });
        }
    }

    public void AllowNull(string name)
    {
        if (table.FindColumn(name) is { Nullable: false } column)
        {
            Alter(new TableAlteration.AllowNull(name));
            table.SetColumn(column with { Nullable = true });
        }
        else if (Before.IndexOf(name) is >= 0 and var position && Before.HistoryOf(position)?.NullCheck is not null)
        {
            Alter(new TableAlteration.AllowNull(name));
        }
    }

    public void AddIndex(IndexSpec index, (string Code, string Notice)? excuse = null)
    {
        FreeConstraintName(index.Name);
        table.AddIndex(index, plan.Offset);
        var call = new WorkOnIndex(table.Name, new IndexWork.Add(index));
        plan.Add(SubcommandOf(call, now => StateOf(now, index.Name)?.Phase == IndexPhase.Ready) with { Excuse = excuse });
    }

    public void DropIndex(string name, bool cascades, (string Code, string Notice)? excuse = null)
    {
        var rest = table.Spec.Indexes.RemoveAll(index => index.Name == name);
        ForeignKeyEditor.DropDependents(this, table.Spec with { Indexes = rest }, $"index {name}", cascades);
        plan.Losses.AddRange(LossesOf(name, cascades));
        plan.Add(DropOf(table.Spec.Indexes.First(index => index.Name == name)) with { Excuse = excuse });
        table.Spec = table.Spec with { Indexes = rest };
    }

    /// <summary>Adds the subcommand for a check that the draft has already.</summary>
    public void AddCheck(CheckSpec check)
    {
        FreeConstraintName(check.Name);
        plan.Add(SubcommandOf(new AddCheck(table.Name, check), now => now.Spec.Checks.Any(one => one.Name == check.Name)));
    }

    public void DropCheck(string name)
    {
        Alter(new TableAlteration.DropCheck(name));
        table.Spec = table.Spec with { Checks = table.Spec.Checks.RemoveAll(check => check.Name == name) };
    }

    /// <summary>Names the stored key as a constraint. With an empty name it is none.</summary>
    public void NamePrimaryKey(string name)
    {
        FreeConstraintName(name);
        Alter(new TableAlteration.NamePrimaryKey(name));
        table.Spec = TableComments.WithKeyName(table.Spec, name);
    }

    private static IndexState? StateOf(TableDescriptor info, string index) =>
        info.IndexStates.Where((_, i) => info.Spec.Indexes[i].Name == index).FirstOrDefault();

    private IEnumerable<LostUse> LossesOf(string index, bool cascades) => table.Catalog.Objects.UsesOf(Before.Identity)
        .Where(one => one.Use.Index == index).Select(one => new LostUse($"index {index}", cascades, one.User, one.Use));

    /// <summary>Drops the indexes and checks of dropped columns now, if one of them has a name.</summary>
    public void FreeConstraintName(string name)
    {
        if (_droppedIndexes.Exists(index => index.Name == name) || _droppedChecks.Exists(one => one.Check.Name == name))
        {
            DropDependents();
        }
    }

    private void DropDependents()
    {
        _droppedIndexes.ForEach(index => plan.Add(DropOf(index)));
        _droppedChecks.ForEach(one => Alter(new TableAlteration.DropCheck(one.Check.Name)));
        _droppedIndexes.Clear();
        _droppedChecks.Clear();
    }

    private bool IsColumnNameTaken(string name) =>
        Before.IndexOf(name) >= 0 || table.FindColumn(name) is not null || _droppedColumns.Exists(column => column.Name == name);

    private List<string> ColumnsOf(CheckSpec check) => [.. TableExpression.Of(check).InputsIn(table.Spec)];

    private Subcommand.Operation DropOf(IndexSpec index)
    {
        var id = StateOf(Before, index.Name)!.Id;
        var drop = SubcommandOf(
            new WorkOnIndex(table.Name, new IndexWork.Drop(index.Name)), now => now.IndexStates.All(one => one.Id != id));
        return drop with { DroppedId = id };
    }
}
