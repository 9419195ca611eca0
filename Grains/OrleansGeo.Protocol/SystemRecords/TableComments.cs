namespace OrleansGeo.Protocol;

/// <summary>The part of a table that a comment describes.</summary>
internal enum CommentTarget
{
    Table,
    Column,
    Index,

    /// <summary>A check, a foreign key, or the constraint of an index.</summary>
    Constraint,

    /// <summary>The stored key as an index.</summary>
    KeyIndex,

    /// <summary>The stored key as a constraint.</summary>
    Key,

    /// <summary>The sequence of an identity. The name is that of its column.</summary>
    Sequence,
}

/// <summary>A comment of SQL.</summary>
/// <param name="Target">The kind of the part.</param>
/// <param name="Name">The name of the part; empty for the table and its stored key.</param>
/// <param name="Text">Null for no comment.</param>
internal sealed record TableComment(CommentTarget Target, string Name, string? Text);

/// <summary>Each comment is a field of the part that it describes, so it follows every rename, drop and rewrite. Pure.</summary>
internal static class TableComments
{
    /// <summary>The most characters in all comments of a table, or of the schemas of a database. Every node keeps them in memory.</summary>
    public const int CharsMax = 100_000;

    /// <summary>Returns the comments that a table has.</summary>
    public static IEnumerable<TableComment> Of(TableSpec table) => PartsOf(table).Where(static one => one.Text is not null);

    /// <summary>Returns each part of a table that can have a comment, with its text or null.</summary>
    public static IEnumerable<TableComment> PartsOf(TableSpec table) =>
    [
        new(CommentTarget.Table, "", table.Comment),
        new(CommentTarget.KeyIndex, "", table.KeyIndexComment),
        new(CommentTarget.Key, "", table.KeyComment),
        .. table.Columns.Select(static one => new TableComment(CommentTarget.Column, one.Name, one.Comment)),
        .. table.Columns.Where(static one => one.Sequence is not null)
            .Select(static one => new TableComment(CommentTarget.Sequence, one.Name, one.SequenceComment)),
        .. table.Indexes.Select(static one => new TableComment(CommentTarget.Index, one.Name, one.Comment)),
        .. table.Indexes.Where(static one => one.Role != IndexRole.Index)
            .Select(static one => new TableComment(CommentTarget.Constraint, one.Name, one.ConstraintComment)),
        .. table.Checks.Select(static one => new TableComment(CommentTarget.Constraint, one.Name, one.Comment)),
        .. table.ForeignKeys.Select(static one => new TableComment(CommentTarget.Constraint, one.Name, one.Comment)),
    ];

    /// <summary>Returns a table in which some parts have other comments.</summary>
    public static TableSpec With(TableSpec table, params IEnumerable<TableComment> comments)
    {
        var texts = comments.ToLookup(static one => (one.Target, one.Name), static one => one.Text);
        return table with
        {
            Comment = Next(CommentTarget.Table, "", table.Comment),
            KeyIndexComment = Next(CommentTarget.KeyIndex, "", table.KeyIndexComment),
            KeyComment = Next(CommentTarget.Key, "", table.KeyComment),
            Columns = [.. table.Columns.Select(OfColumn)],
            Indexes = [.. table.Indexes.Select(OfIndex)],
            Checks = [.. table.Checks.Select(one => one with { Comment = Next(CommentTarget.Constraint, one.Name, one.Comment) })],
            ForeignKeys =
                [.. table.ForeignKeys.Select(one => one with { Comment = Next(CommentTarget.Constraint, one.Name, one.Comment) })],
        };

        string? Next(CommentTarget target, string name, string? text) => texts[(target, name)].LastOrDefault(text);

        ColumnSpec OfColumn(ColumnSpec column) => column with
        {
            Comment = Next(CommentTarget.Column, column.Name, column.Comment),
            SequenceComment = Next(CommentTarget.Sequence, column.Name, column.SequenceComment),
        };

        IndexSpec OfIndex(IndexSpec index) => index with
        {
            Comment = Next(CommentTarget.Index, index.Name, index.Comment),
            ConstraintComment = index.Role == IndexRole.Index ? null : Next(CommentTarget.Constraint, index.Name, index.ConstraintComment),
        };
    }

    /// <summary>Returns a table whose stored key has another name as a constraint. Without a name, it loses its comments.</summary>
    public static TableSpec WithKeyName(TableSpec table, string name) => name is ""
        ? table with { PrimaryKeyName = name, KeyComment = null, KeyIndexComment = null } : table with { PrimaryKeyName = name };
}
