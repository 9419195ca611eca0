using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>The rules for the statements of a routine that follow from their syntax alone. Pure.</summary>
internal static class CodeRules
{
    /// <summary>Returns the error of a statement that no routine can execute; null for any other.</summary>
    public static SqlException? RefusalOf(SqlStatement statement) => statement switch
    {
        DefinitionStatement { Changes: true } definition when !DdlRules.IsTransactional(definition) => new(
            SqlStates.ActiveTransaction, $"this {definition.Command} is not transactional, so no function or DO can execute it"),
        QueryStatement { Copy: not null } or QueryStatement { Cursor: not null } or QueryStatement { AsOfSystemTime: not null }
            or CreateTableAsStatement { Query.AsOfSystemTime: not null } =>
            SqlException.Unsupported("COPY, a cursor or AS OF SYSTEM TIME in a function or DO"),
        SessionStatement.Set or SessionStatement.ResetAll or SessionStatement.Show { Name: not null } or SessionStatement.LockTable => null,
        ShowStatement or TransactionStatement or SessionStatement =>
            SqlException.Unsupported("a statement about the session or the transaction, other than SET, RESET and SHOW, in code"),
        _ => null,
    };

    /// <summary>True for a statement that only a function with the right to change the schema can execute.</summary>
    public static bool ChangesSchema(SqlStatement statement) =>
        statement is DefinitionStatement { Changes: true } or QueryStatement { Query: TruncateSyntax } or SessionStatement.LockTable;
}
