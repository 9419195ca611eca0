using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Copies the parts of another table into a new one. The new table gets implicit columns of its own.</summary>
internal sealed class LikeClause(TableDraft table, LikeSyntax like)
{
    private readonly TableDescriptor _source = SourceOf(table.Catalog, like.Table);

    /// <inheritdoc cref="LikeSyntax.Position"/>
    public int Position => like.Position;

    /// <summary>The primary key that the new table gets, or null.</summary>
    public IndexSyntax? Key => Has(LikeParts.Indexes) && PrimaryKeys.ColumnsOf(Spec) is [_, ..] columns
        ? new(Name: null, IndexForm.PrimaryKey, [.. columns.Select(one => new IndexColumnSyntax(NameOf(one), false, false))], Offset)
        : null;

    private TableSpec Spec => _source.Spec;

    private int Offset => like.Table.Offset;

    public void AddColumns()
    {
        foreach (var column in Spec.Columns.Where(column => !ImplicitColumns.IsImplicit(_source, column)))
        {
            var copy = CopyOf(column);
            table.AddColumn(copy.Sequence is null ? copy : table.WithFreeSequenceName(copy), Offset);
        }
    }

    /// <summary>Adds the checks and the other indexes, after the table has got its key.</summary>
    public void AddConstraints()
    {
        foreach (var check in Has(LikeParts.Constraints) ? Spec.Checks : [])
        {
            var readsRow = check.Tree is not null && TableExpression.Of(check).Bind(Spec).Contains(RecordForms.IsWholeRow);
            SqlException.UnsupportedIf(readsRow, "LIKE with a check that reads the whole row", Offset);
            table.AddCheck(check with { Comment = null }, Offset);
            SetComment(new(CommentTarget.Constraint, check.Name, check.Comment));
        }

        var indexes = Spec.Indexes.Where((_, i) => Has(LikeParts.Indexes) && _source.IndexStates[i].Phase == IndexPhase.Ready);
        foreach (var index in indexes.Where(static one => !PrimaryKeys.IsAdded(one)))
        {
            table.AddIndex(CopyOf(index), Offset);
            SetComment(new(CommentTarget.Index, table.Spec.Indexes[^1].Name, index.Comment));
        }

        if (Key is not null)
        {
            SetComment(new(CommentTarget.KeyIndex, "", Spec.KeyIndexComment));
        }
    }

    private bool Has(LikeParts part) => like.Parts.HasFlag(part);

    private void SetComment(TableComment comment) =>
        table.Spec = Has(LikeParts.Comments) ? TableComments.With(table.Spec, comment) : table.Spec;

    private ColumnSpec CopyOf(ColumnSpec column)
    {
        var byRow = Spec.Locality is TableLocality.RegionalByRow locality && locality.Column == column.Name ? locality : null;
        if (byRow?.As is not null && Has(LikeParts.Generated))
        {
            throw SqlException.Unsupported($"LIKE … INCLUDING GENERATED with the computed region column \"{column.Name}\"", Offset);
        }

        var isSerial = column.Sequence?.Kind == SequenceKind.Serial;
        var copy = new ColumnSpec(column.Name, column.Type, column.Nullable && byRow is null && !_source.IsKey(column.Name))
        {
            Default = Has(LikeParts.Defaults) ? column.Default : null,
            DefaultFunction = Has(LikeParts.Defaults) ? column.DefaultFunction : null,
            UsedSequence = Has(LikeParts.Defaults) ? column.UsedSequence : null,
            Sequence = Has(LikeParts.Identity) && !isSerial ? column.Sequence : null,
            IdentityLimits = Has(LikeParts.Identity) ? column.IdentityLimits : null,
            Comment = Has(LikeParts.Comments) ? column.Comment : null,
            GeneratedAs = Has(LikeParts.Generated) ? column.GeneratedAs : null,
            Tree = Has(column.GeneratedAs is null ? LikeParts.Defaults : LikeParts.Generated) ? column.Tree : null,
            SqlType = column.SqlType,
            DefinedType = column.DefinedType,
            Hidden = column.Hidden,
        };

        // As in PostgreSQL, both tables take their values from one sequence.
        return isSerial && Has(LikeParts.Defaults)
            ? ColumnSpecs.WithDefault(copy, new NextValue(SerialLinks.To(_source, column.Name)), text: "", table)
            : copy;
    }

    private IndexSpec CopyOf(IndexSpec index)
    {
        foreach (var column in Spec.Columns.Where(column => index.Uses(column.Name)))
        {
            NameOf(column.Name);
        }

        return index with
        {
            Name = table.NewIndexName(
                index.Role, index.Columns.Select(one => DefinitionNames.OfIndexPart(one, Spec)).Concat(index.Storing)),
            Storing = [.. index.Storing.Except(table.Spec.PrimaryKey)],
            Comment = null,
            ConstraintComment = null,
        };
    }

    private static TableDescriptor SourceOf(DefinitionCatalog catalog, TableSyntax name)
    {
        SqlException.UnsupportedIf(catalog.IsView(name), "LIKE with a view", name.Offset);
        return catalog.InfoOf((catalog.FindTable(name) ?? throw catalog.Missing(name)).Name);
    }

    private Identifier NameOf(string column)
    {
        if (ImplicitColumns.IsImplicit(_source, Spec.Columns[_source.IndexOf(column)]))
        {
            throw SqlException.Unsupported($"LIKE … INCLUDING INDEXES with an index on the hidden column \"{column}\"", Offset);
        }

        return new(column, IsQuoted: true, Offset);
    }
}
