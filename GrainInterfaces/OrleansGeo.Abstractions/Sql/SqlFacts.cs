namespace OrleansGeo.Sql;

/// <summary>The names of <see cref="GeoError.Facts"/> in errors of SQL.</summary>
internal static class SqlFacts
{
    /// <summary>The SQLSTATE.</summary>
    public const string State = "sqlstate";

    /// <summary>The number of the character of the text that caused the error, from 1. As in PostgreSQL, it counts code points.</summary>
    public const string Position = "position";

    /// <summary>The number of the statement that failed while it ran, from 1. Only in a request with several statements.</summary>
    public const string Statement = "statement";

    /// <summary>The table whose constraint is violated.</summary>
    public const string Table = "table";

    /// <summary>The column whose type or NOT NULL is violated.</summary>
    public const string Column = "column";

    /// <summary>The name of the violated check, key or unique index.</summary>
    public const string Constraint = "constraint";

    /// <summary>The sentence that PostgreSQL's protocol has in the field of this name. It shows values of a row.</summary>
    public const string Detail = "detail";

    /// <summary>Advice for people, which PostgreSQL's protocol has in the field of this name.</summary>
    public const string Hint = "hint";

    /// <summary>The notices that code has raised before the error of a connection's statement, with <see cref="Separator"/>.</summary>
    public const string Notices = "notices";

    /// <summary>The same for warnings.</summary>
    public const string Warnings = "warnings";

    /// <summary>Divides the messages in one fact. No text of SQL has this character.</summary>
    public const char Separator = '\0';

    /// <summary>The timestamp of the commit that has caused a conflict.</summary>
    public const string Writer = "writer";

    /// <summary>The name of the node on which that transaction runs.</summary>
    public const string WriterNode = "writerNode";

    /// <summary>The number of statements from the beginning of the text whose changes stay, if there are any.</summary>
    public const string Completed = "completed";

    /// <summary>Present if the transaction has ended because of the number or the size of its rows.</summary>
    public const string Size = "size";

    /// <summary>Present if the error is recorded as the outcome of the request, so that no attempt with its key commits.</summary>
    public const string Recorded = "recorded";
}
