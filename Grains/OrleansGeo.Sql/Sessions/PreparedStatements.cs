using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes PREPARE and DEALLOCATE, and binds EXECUTE. The link of the connection keeps only texts and types, so a prepared statement runs
/// as one with parameters from the client does.
/// </summary>
internal sealed class PreparedStatements(SqlServices sql, BatchMachine machine)
{
    private const int CountMax = 10_000;
    private const int ColumnChars = 32;
    private const int CharsMax = 4 << 20;

    private SqlSession Session => machine.State.Session;

    /// <summary>Returns the statement that an EXECUTE names, or null.</summary>
    public static SqlPreparedStatement? Find(SqlSession session, SessionStatement.Execute execute) =>
        session.Link?.Prepared?.GetValueOrDefault(execute.Name.Text);

    /// <summary>Executes PREPARE, or gives the machine the query of an EXECUTE.</summary>
    /// <exception cref="SqlException">The statement is wrong.</exception>
    /// <exception cref="StoreFailedException">The prepared statement is wrong, or the catalog could not be read.</exception>
    public Task UseAsync(PartRequest request, SessionStatement statement) => statement is SessionStatement.Prepare prepare
        ? PrepareAsync(request, prepare)
        : BindAsync(request, (SessionStatement.Execute)statement);

    public void Deallocate(SqlResult result)
    {
        if (result.Command is "DISCARD ALL" or "DEALLOCATE ALL")
        {
            Session.Link!.Prepared = null;
        }
        else if (result.Subject is { } name)
        {
            Session.Link!.Prepared!.Remove(name);
        }

        machine.Completed(result);
    }

    // A short text with * can have many columns, which take memory too.
    private static int CharsOf(SqlPreparedStatement one) => one.Text.Length + (ColumnChars * one.Description.Columns.Length);

    private static int OidOf(TypeSyntax type, StoreCatalog catalog)
    {
        try
        {
            return type.Name == SqlType.Unknown.Name ? 0 : TypeNames.DeclaredOid(TypeResolution.Find(type, catalog));
        }
        catch (SqlException error)
        {
            throw error.At(type.Offset);
        }
    }

    private async Task PrepareAsync(PartRequest request, SessionStatement.Prepare prepare)
    {
        var link = Session.Link ?? throw SqlException.Unsupported("PREPARE on a SQL port in a process without a node", prepare.Offset);
        var catalog = StoreCatalog.OfNames(request.Scope.View, request.Whole.Database, request.Whole.Sql.Connection);
        var described = await sql.Descriptions.DescribeAsync(
            request.Scope.Fork(),
            new(request.Whole.Database, Session, prepare.Text, [.. prepare.Types.Select(type => OidOf(type, catalog))]));
        var description = described.Value
            ?? throw new StoreFailedException(SqlErrors.InText(described.Error!, request.Whole.Sql.Text, prepare.Start));
        var all = link.Prepared ??= new(StringComparer.Ordinal);
        var prepared = new SqlPreparedStatement(prepare.Text, description);
        if (all.Count >= CountMax || all.Values.Sum(CharsOf) + CharsOf(prepared) > CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"a connection can prepare {CountMax} statements of {CharsMax} characters; deallocate some");
        }

        machine.Completed(all.TryAdd(prepare.Name.Text, prepared) ? new([], []) { Command = prepare.Tag }
            : throw new SqlException(SqlStates.DuplicateStatement, $"prepared statement \"{prepare.Name.Text}\" already exists"));
    }

    private async Task BindAsync(PartRequest request, SessionStatement.Execute execute)
    {
        var name = execute.Name.Text;
        var prepared = Find(Session, execute)
            ?? throw new SqlException(SqlStates.UndefinedStatement, $"prepared statement \"{name}\" does not exist");

        // As in PostgreSQL, a statement without parameters ignores all arguments.
        var types = prepared.Description.ParameterTypes;
        if (!types.IsEmpty && types.Length != execute.Arguments.Length)
        {
            throw new SqlException(SqlStates.SyntaxError, $"wrong number of parameters for prepared statement \"{name}\"");
        }

        var arguments = await sql.Preparer.ValuesOfAsync(request, execute, types);
        var timeout = SessionSettings.StatementTimeoutOf(machine.State.Changed);
        machine.Bound(prepared, (await sql.Scripts.ParseAsync(request.Scope, prepared.Text, isPart: true, timeout))[0], arguments);
    }
}
