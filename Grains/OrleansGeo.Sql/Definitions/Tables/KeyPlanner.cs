using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Plans the changes of the primary key of an existing table. A new key needs a rewrite. Dropping a key first removes only its name.
/// So a migration that adds the same key again copies no rows.
/// </summary>
internal sealed class KeyPlanner(TableEditor editor)
{
    private readonly TableDraft _table = editor.Table;

    public void Add(IndexSyntax syntax)
    {
        // PostgreSQL reports an unknown column first.
        syntax.Columns.ToList().ForEach(column => _table.ColumnOf(column.Name));
        if (!PrimaryKeys.ColumnsOf(_table.Spec).IsEmpty)
        {
            throw _table.SecondPrimaryKey(syntax.Offset);
        }

        var key = _table.IndexOf(syntax);
        var (stored, hasRowId) = (_table.Spec.PrimaryKey, PrimaryKeys.HasRowId(_table.Spec));
        var needsIndex = !PrimaryKeys.CanStoreBy(_table.Spec, key.ColumnNames());
        if (!(hasRowId && (needsIndex || key.ColumnNames().SequenceEqual(stored))))
        {
            Set(key.ColumnNames(), key.Name);
        }
        else
        {
            foreach (var column in key.ColumnNames())
            {
                editor.ForbidNull(column);
            }

            editor.AddIndex(key);
            editor.Plan.Notices.AddRange(needsIndex ? [PrimaryKeys.RowIdNotice(_table.Spec)] : []);
        }
    }

    /// <summary>Plans ALTER PRIMARY KEY. As in CockroachDB, the former key stays unique, so foreign keys can still refer to it.</summary>
    public void Alter(TableAction.AlterPrimaryKey alter)
    {
        var (former, index) = (PrimaryKeys.ColumnsOf(_table.Spec), _table.Spec.Indexes.FirstOrDefault(PrimaryKeys.IsAdded));
        var (key, name) = (_table.IndexOf(alter.Key), index?.Name ?? PrimaryKeys.NameOfStored(_table.Spec));
        if (key.ColumnNames().Any(column => PrimaryKeys.IsRowId(_table.FindColumn(column)!)))
        {
            throw SqlException.Unsupported("ALTER PRIMARY KEY to a generated rowid", alter.Offset);
        }

        _table.Spec = _table.Spec with { Indexes = _table.Spec.Indexes.RemoveAll(PrimaryKeys.IsAdded) };
        Set(key.ColumnNames(), name ?? key.Name);
        if (!former.IsEmpty && !ForeignKeySpecs.HasKey(_table.Spec, former))
        {
            var columns = former.Select(column => new IndexColumnSyntax(new(column, IsQuoted: true, alter.Offset)));
            editor.AddIndex(_table.IndexOf(new(null, IndexForm.UniqueConstraint, [.. columns], alter.Offset)));
        }
    }

    /// <summary>Drops the stored key as a constraint.</summary>
    /// <param name="what">The object that the statement drops.</param>
    /// <param name="cascades">The statement has CASCADE.</param>
    public void Drop(string what, bool cascades)
    {
        ForeignKeyEditor.DropDependents(editor, _table.Spec with { PrimaryKeyName = "" }, what, cascades);
        editor.NamePrimaryKey("");
        editor.Plan.Drops.Add(new(editor.Before, cascades, ObjectUse.PrimaryKey));
    }

    /// <summary>Lets a table that is rewritten store its rows by a rowid, if its key was dropped.</summary>
    public void ReplaceDropped()
    {
        if (editor.Rewrite.IsNeeded && PrimaryKeys.IsDropped(_table.Spec))
        {
            var rowId = PrimaryKeys.NewRowId(name => _table.FindColumn(name) is not null);
            editor.AddColumn(rowId);
            _table.Spec = _table.Spec with { PrimaryKey = [rowId.Name], PrimaryKeyName = null };
        }
    }

    private string ClientNotice(ImmutableArray<string> columns) =>
        $"clients of REST and .NET must now name the rows of \"{_table.Spec.Name}\" by ({string.Join(", ", columns)})";

    private void Set(ImmutableArray<string> columns, string name)
    {
        var (stored, hadRowId) = (_table.Spec.PrimaryKey, PrimaryKeys.HasRowId(_table.Spec));
        if (!columns.SequenceEqual(stored))
        {
            editor.Rewrite.IsNeeded = true;
            editor.Plan.Notices.AddRange(hadRowId ? [] : [ClientNotice(columns)]);
        }

        editor.NamePrimaryKey(name);

        // Every index contains the stored key.
        _table.Spec = _table.Spec with
        {
            PrimaryKey = columns,
            Columns = [.. _table.Spec.Columns.Select(column => columns.Contains(column.Name) ? column with { Nullable = false } : column)],
            Indexes = [.. _table.Spec.Indexes.Select(index => index with { Storing = [.. index.Storing.Except(columns)] })],
        };
        if (hadRowId && !editor.IsUsed(stored[0]) && !_table.Spec.ForeignKeys.Any(key => key.Columns.Contains(stored[0])))
        {
            editor.DropColumn(stored[0], cascades: false);
        }
    }
}
