using OrleansGeo.Sql;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Sessions;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>
/// Transcripts of a session without a store. Each line has a statement or an event, and after the arrow the state that follows, or the
/// SQLSTATE of a refusal.
/// </summary>
public sealed class SessionStateTests
{
    private static readonly SqlBlockHandle s_handle = new(1, [1]);

    private readonly SessionState _state = new(new("geo", SqlSession.NoSettings));

    [Fact]
    public void A_savepoint_continues_a_failed_block_at_its_step() => Play("""
        BEGIN                   -> InBlock
        write                   -> InBlock, step 1, written
        SAVEPOINT a             -> InBlock, step 1, written, a at 1
        write                   -> InBlock, step 2, written, a at 1
        fail                    -> Failed, step 2, written, a at 1
        SAVEPOINT b             -> 25P02
        ROLLBACK TO a           -> InBlock, step 2, written, back to 1, a at 1
        SAVEPOINT b             -> InBlock, step 2, written, back to 1, a at 1, b at 1
        write                   -> InBlock, step 3, written, a at 1, b at 1
        RELEASE a               -> InBlock, step 3, written
        ROLLBACK TO b           -> 3B001
        commit                  -> Idle
        """);

    [Fact]
    public void Only_the_last_step_decides_whether_a_block_has_only_read() => Play("""
        BEGIN                   -> InBlock
        read                    -> InBlock, step 1, only read
        lose the answer         -> InBlock, step 2
        read                    -> InBlock, step 3, only read
        write                   -> InBlock, step 4, written
        """);

    [Fact]
    public void Modes_cannot_be_changed_after_a_savepoint() => Play("""
        BEGIN READ ONLY                                 -> InBlock, read only
        SAVEPOINT a                                     -> InBlock, a at 0, read only
        SET TRANSACTION READ WRITE                      -> 25001
        roll back                                       -> Idle
        BEGIN                                           -> InBlock
        SAVEPOINT a                                     -> InBlock, a at 0
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED  -> 25001
        ROLLBACK TO a                                   -> InBlock, back to 0, a at 0
        SET LOCAL geo.optimistic_transactions = on      -> 25001
        """);

    [Fact]
    public void Settings_return_with_a_rollback_and_modes_end_with_their_block() => Play("""
        BEGIN READ ONLY                                 -> InBlock, read only
        SET lock_timeout = 5                            -> InBlock, read only, waits 5ms
        read                                            -> InBlock, step 1, only read, read only, waits 5ms
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED  -> 25001
        roll back                                       -> Idle
        BEGIN                                           -> InBlock
        SET lock_timeout = 5                            -> InBlock, waits 5ms
        SET LOCAL lock_timeout = 7                      -> InBlock, waits 7ms
        commit                                          -> Idle, waits 5ms
        """);

    private void Play(string transcript)
    {
        foreach (var line in transcript.Split('\n').Select(static line => line.Split("->", StringSplitOptions.TrimEntries)))
        {
            Assert.Equal($"{line[0]} -> {line[1]}", $"{line[0]} -> {Step(line[0])}");
        }
    }

    private string Step(string input)
    {
        try
        {
            Apply(input);
            return Describe();
        }
        catch (SqlException refusal)
        {
            return refusal.State;
        }
    }

    private void Apply(string input)
    {
        switch (input)
        {
            case "read" or "write" or "lose the answer":
                _state.NoteStep(s_handle, new([], null, IsOpen: true) { HasOnlyRead = input == "read" }, hasWritten: input == "write");
                _state.NoteQueries(hasQueried: true, roundTrips: 0);
                break;
            case "fail":
                _state.Fail();
                break;
            case "commit" or "roll back":
                _state.End(isCommitted: input == "commit");
                break;
            default:
                var statement = SqlParser.Parse(input)[0];
                _state.Enter(statement, nowUnixMicros: 0);
                _ = statement is TransactionStatement begin ? _state.Begin(begin) : _state.Execute((SessionStatement)statement);
                break;
        }
    }

    private string Describe()
    {
        var block = _state.Session.Block ?? new(0, SqlSession.NoSettings);
        string?[] facts =
        [
            $"{_state.Session.Status}",
            block.Steps > 0 ? $"step {block.Steps}" : null,
            block.HasWritten ? "written" : null,
            block.HasOnlyRead ? "only read" : null,
            block.RollBackTo is { } back ? $"back to {back}" : null,
            .. block.Savepoints.Select(static one => $"{one.Name} at {one.Steps}"),
            _state.IsReadOnly ? "read only" : null,
            _state.Changed.TryGetValue(SessionSettings.LockTimeout, out var timeout) ? $"waits {timeout}" : null,
        ];
        return string.Join(", ", facts.OfType<string>());
    }
}
