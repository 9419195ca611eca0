using OrleansGeo.Expressions;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes the code of a DO in an <see cref="OpenBlock"/>. Each statement of SQL in it is a <see cref="BlockStatement"/> with a text of
/// its own. After an error the block has failed, so the earlier ones never commit.
/// </summary>
internal sealed class DoRun(SqlServices sql, OpenBlock block, PartRequest request)
{
    private const int StatementsPerTurn = 32;

    private readonly HlcTimestamp _began = sql.Core.Host.WallTime;
    private readonly List<string> _notices = [];
    private readonly List<AuditName> _changes = [];
    private ImmutableArray<string> _warnings = [];
    private SqlSequenceValues? _taken;
    private int _statements;

    /// <inheritdoc cref="DraftRun.Changes"/>
    public ImmutableArray<AuditName> Changes => [.. _changes];

    /// <inheritdoc cref="BlockDefinition.RunAsync"/>
    public async Task<SqlResult> RunAsync(DoStatement statement)
    {
        await RunAsync(statement.Steps);
        return new([], []) { Command = statement.Command, Notices = [.. _notices], Warnings = _warnings, Sequences = _taken };
    }

    private static bool ReturnsRows(SqlResult result) => !result.Columns.IsEmpty || result.Command == "SELECT";

    // The position counts in a text that the client has not sent.
    private static StoreFailedException FailureOf(GeoError error) => new(error with { Facts = error.Facts?.Remove(SqlFacts.Position) });

    private async Task RunAsync(ImmutableArray<DoStep> steps)
    {
        foreach (var step in steps)
        {
            await (step is DoStep.Choose choice ? ChooseAsync(choice) : ExecuteAsync((DoStep.Execute)step));
        }
    }

    private async Task ChooseAsync(DoStep.Choose choice)
    {
        foreach (var (test, steps) in choice.Branches)
        {
            if (test is null || (await ResultOfAsync(test)).Result.RowCount > 0)
            {
                await RunAsync(steps);
                return;
            }
        }
    }

    private async Task ExecuteAsync(DoStep.Execute step)
    {
        var (statement, result) = await ResultOfAsync(step.Text);
        if (!step.DiscardsRows && statement is not CreateTableAsStatement && ReturnsRows(result))
        {
            throw new SqlException(SqlStates.SyntaxError, "query has no destination for result data");
        }
    }

    private async Task<(SqlStatement Statement, SqlResult Result)> ResultOfAsync(string text)
    {
        // A statement with a kept plan may not wait for anything, and other work needs the node's thread too.
        if (++_statements % StatementsPerTurn == 0)
        {
            await Task.Yield();
        }

        StepErrors.Require(request.Scope.IsOver ? SqlErrors.OutOfTime : null);
        var (scope, own) = (request.Scope.Fork(), TextOf(text));
        try
        {
            var part = (await sql.Scripts.ParseWithLiteralsAsync(text, isPart: true))[0];
            var result = await RunInBlockAsync(scope, own, part);
            _notices.AddRange([.. part.Statements[0].Notices, .. result.Notices]);
            _warnings = _warnings.AddRange(result.Warnings);
            _taken = result.Sequences is { } taken ? _taken?.Then(taken) ?? taken : _taken;
            return (part.Statements[0], result);
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, text) is { } error)
        {
            throw FailureOf(error);
        }
        finally
        {
            request.Scope.Join([scope]);
        }
    }

    private async Task<SqlResult> RunInBlockAsync(RequestState scope, SqlText text, ScriptPart part)
    {
        if (part.Statements[0] is DefinitionStatement { Changes: true } definition && !DefinitionRunner.IsTransactional(definition))
        {
            throw new SqlException(
                SqlStates.ActiveTransaction, $"this {definition.Command} is not transactional, so it cannot be executed in DO");
        }

        scope.Draft = block.Draft;
        if (part.FirstWritten is not null && block.Draft is { } draft)
        {
            await new DraftRun(sql, draft).RemoveDroppedKeysAsync(scope);
        }

        _changes.AddRange(sql.Truncations.NamesOf(block.Database, part, text.Connection));
        var statement = new BlockStatement(sql, block, scope, text) { Began = _began };
        var (result, error) = await statement.RunAsync(part);
        _changes.AddRange(statement.Changes);
        return result ?? throw new StoreFailedException(error!);
    }

    // The parameters and the formats of the request do not reach the code.
    private SqlText TextOf(string text) => request.Whole.Sql with
    {
        Text = text,
        Parameters = [],
        Arrays = [],
        Connection = request.Whole.Sql.Connection is not { } connection ? null : connection with
        {
            ParameterTypes = [],
            BinaryColumns = [],
            ResultTypes = [],
            CurrentValues = _taken is null ? connection.CurrentValues : connection.CurrentValues?.Then(_taken),
        },
    };
}
