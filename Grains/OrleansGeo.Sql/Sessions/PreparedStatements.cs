using System.Buffers.Binary;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Executes PREPARE and DEALLOCATE, and binds EXECUTE. The link of the connection keeps only texts and types, so a prepared statement runs
/// as one with parameters from the client does.
/// </summary>
internal sealed class PreparedStatements(SessionServices sql, BatchMachine machine)
{
    private const int CountMax = 10_000;
    private const int ColumnBytes = 64;
    private const int CharsMax = 4 << 20;

    private SqlSession Session => machine.State.Session;

    // Only the node of the transaction knows the types that it has created or changed.
    private bool MayHaveOwnTypes => Session.MayHaveDraft && sql.Core.View.Version >= ClusterVersion.Fourth;

    /// <summary>Returns the statement with a name, or null. PREPARE and the protocol share their names.</summary>
    public static SqlPreparedStatement? Find(SqlSession session, string name) =>
        session.Link!.Prepared?.GetValueOrDefault(name) ?? session.Link.FindParsed?.Invoke(name);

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

    // A string or null stays as it was written, because it gets its type from the prepared statement.
    private static List<(Datum Value, int Type)> ArgumentsOf(SessionStatement.Execute execute, SqlResult row)
    {
        if (row.Encoded is not { Messages: [var message] })
        {
            throw SqlException.Unsupported("a function that returns a set, in the arguments of EXECUTE,", execute.Offset);
        }

        var arguments = new List<(Datum, int)>();
        var rest = message.AsSpan()[sizeof(short)..];
        foreach (var (syntax, column) in execute.Arguments.Zip(row.Columns))
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest);
            arguments.Add(syntax switch
            {
                LiteralSyntax { Kind: LiteralKind.String } literal => (Datum.FromString(literal.Text), 0),
                LiteralSyntax { Kind: LiteralKind.Null } => (Datum.Null, 0),
                _ => (length < 0 ? Datum.Null : Datum.FromBytes(rest.Slice(sizeof(int), length).ToArray()), column.TypeOid),
            });
            rest = rest[(sizeof(int) + Math.Max(0, length))..];
        }

        return arguments;
    }

    // The port removes its statements only after the batch.
    private SqlPreparedStatement? Find(string name) =>
        machine.HasDeallocated(name) ? Session.Link!.Prepared?.GetValueOrDefault(name) : Find(Session, name);

    private async Task<SqlDescription> DescribeAsync(PartRequest request, string text, int start, ImmutableArray<int> types)
    {
        var described = await sql.Descriptions.DescribeAsync(
            request.Scope.Fork(), new(request.Whole.Database, Session, text, types), isOfClient: false);
        return described.Value ?? throw new StoreFailedException(SqlErrors.InText(described.Error!, request.Whole.Sql.Text, start));
    }

    private async Task<ImmutableArray<int>> TypesOfAsync(PartRequest request, SessionStatement.Prepare prepare)
    {
        var (database, text, _) = request.Whole;
        if (MayHaveOwnTypes && !prepare.Types.IsEmpty)
        {
            return (await DescribeAsync(request, text.Text.Substring(prepare.Offset, prepare.Length), prepare.Offset, [])).ParameterTypes;
        }

        return Descriptions.TypesOf(prepare, StoreCatalog.OfNames(request.Scope.View, database, text.Connection));
    }

    private async Task PrepareAsync(PartRequest request, SessionStatement.Prepare prepare)
    {
        var link = Session.Link!;
        var description = await DescribeAsync(request, prepare.Text, prepare.Start, await TypesOfAsync(request, prepare));
        var all = link.Prepared ??= new(StringComparer.Ordinal);
        var prepared = new SqlPreparedStatement(prepare.Text, description);
        if (all.Count >= CountMax || link.PreparedBytes + BytesOf(prepared) > sizeof(char) * CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"a connection can prepare {CountMax} statements of {CharsMax} characters; deallocate some");
        }

        if (Find(prepare.Name.Text) is not null)
        {
            throw new SqlException(SqlStates.DuplicateStatement, $"prepared statement \"{prepare.Name.Text}\" already exists");
        }

        SqlErrors.ThrowIf(link.KeptMemory?.Grow(BytesOf(prepared)));
        all.Add(prepare.Name.Text, prepared);
        link.PreparedBytes += BytesOf(prepared);
        machine.Completed(new([], []) { Command = prepare.Tag });
    }

    private async Task BindAsync(PartRequest request, SessionStatement.Execute execute)
    {
        var name = execute.Name.Text;
        var prepared = Find(name)
            ?? throw new SqlException(SqlStates.UndefinedStatement, $"prepared statement \"{name}\" does not exist");

        // As in PostgreSQL, a statement without parameters ignores all arguments.
        var types = prepared.Description.ParameterTypes;
        if (!types.IsEmpty && types.Length != execute.Arguments.Length)
        {
            throw new SqlException(SqlStates.SyntaxError, $"wrong number of parameters for prepared statement \"{name}\"");
        }

        var timeout = SessionSettings.StatementTimeoutOf(machine.State.Changed);
        var part = (await sql.Scripts.ParseAsync(request.Scope, prepared.Text, isPart: true, timeout))[0];
        if (part.Statements.IsEmpty)
        {
            machine.Completed(new([], []) { Command = execute.Tag });
        }
        else if (types.IsEmpty || !(execute.HasCalls || MayHaveOwnTypes))
        {
            machine.Bound(prepared, part, await sql.Preparer.ValuesOfAsync(request, execute, types), types: []);
        }
        else if (machine.Arguments is { } computed)
        {
            var arguments = ArgumentsOf(execute, computed);
            machine.Bound(prepared, part, [.. arguments.Select(static one => one.Value)], [.. arguments.Select(static one => one.Type)]);
        }
        else
        {
            var query = execute.ArgumentQuery;
            machine.ParsedArguments(query, (await sql.Scripts.ParseAsync(request.Scope, query.Text, isPart: true, timeout))[0]);
        }
    }
}
