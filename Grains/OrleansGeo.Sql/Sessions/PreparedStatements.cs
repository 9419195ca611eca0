using System.Buffers.Binary;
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
    private const int ColumnBytes = 64;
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
            (Session.Link!.Prepared, Session.Link.PreparedBytes) = (null, 0);
        }
        else if (result.Subject is { } name && Session.Link!.Prepared!.Remove(name, out var removed))
        {
            Session.Link.PreparedBytes -= BytesOf(removed);
        }

        machine.Completed(result);
    }

    // A short text with * can have many columns, which take memory too.
    private static int BytesOf(SqlPreparedStatement one) =>
        (sizeof(char) * one.Text.Length) + (ColumnBytes * one.Description.Columns.Length);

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

    // The computed values become parameters. A literal stays, because it gets its type from the prepared statement.
    private static (PartRequest, SessionStatement.Execute) WithArguments(
        PartRequest request, SessionStatement.Execute execute, SqlResult row)
    {
        if (row.Encoded is not { Messages: [var message] })
        {
            throw SqlException.Unsupported("a function that returns a set, in the arguments of EXECUTE,", execute.Offset);
        }

        var values = ImmutableArray.CreateBuilder<Datum>();
        for (var rest = message.AsSpan()[sizeof(short)..]; !rest.IsEmpty;)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest);
            values.Add(length < 0 ? Datum.Null : Datum.FromBytes(rest.Slice(sizeof(int), length).ToArray()));
            rest = rest[(sizeof(int) + Math.Max(0, length))..];
        }

        var text = request.Whole.Sql with
        {
            Parameters = values.DrainToImmutable(),
            Connection = request.Whole.Sql.Connection! with { ParameterTypes = [.. row.Columns.Select(static column => column.TypeOid)] },
        };
        var arguments = execute.Arguments.Select(static (one, i) => one is LiteralSyntax ? one : new ParameterSyntax(i + 1, one.Offset));
        return (request with { Whole = request.Whole with { Sql = text } }, execute with { Arguments = [.. arguments] });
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
        if (all.Count >= CountMax || link.PreparedBytes + BytesOf(prepared) > sizeof(char) * CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"a connection can prepare {CountMax} statements of {CharsMax} characters; deallocate some");
        }

        if (all.ContainsKey(prepare.Name.Text))
        {
            throw new SqlException(SqlStates.DuplicateStatement, $"prepared statement \"{prepare.Name.Text}\" already exists");
        }

        StepErrors.Require(link.KeptMemory?.Grow(BytesOf(prepared)));
        all.Add(prepare.Name.Text, prepared);
        link.PreparedBytes += BytesOf(prepared);
        machine.Completed(new([], []) { Command = prepare.Tag });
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

        var timeout = SessionSettings.StatementTimeoutOf(machine.State.Changed);
        if (execute.ArgumentQuery is { } query && !types.IsEmpty)
        {
            if (machine.Arguments is not { } computed)
            {
                machine.ParsedArguments(query, (await sql.Scripts.ParseAsync(request.Scope, query.Text, isPart: true, timeout))[0]);
                return;
            }

            (request, execute) = WithArguments(request, execute, computed);
        }

        var arguments = await sql.Preparer.ValuesOfAsync(request, execute, types);
        machine.Bound(prepared, (await sql.Scripts.ParseAsync(request.Scope, prepared.Text, isPart: true, timeout))[0], arguments);
    }
}
