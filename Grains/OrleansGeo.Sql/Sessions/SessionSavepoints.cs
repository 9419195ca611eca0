using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// SAVEPOINT, RELEASE and ROLLBACK TO. They change only the session; the open transaction learns of savepoints with its next step. Pure.
/// </summary>
internal static class SessionSavepoints
{
    /// <summary>Returns the session after one of these statements.</summary>
    /// <exception cref="SqlException">The session is not in an explicit block, has too many savepoints, or lacks the named one.</exception>
    public static SqlSession Execute(SqlSession session, SessionStatement statement)
    {
        if (session.Block is not { IsExplicit: true } block)
        {
            throw new SqlException(SqlStates.NoActiveTransaction, "savepoints can only be used in transaction blocks");
        }

        return statement switch
        {
            SessionStatement.Savepoint added => session with { Block = Add(session, block, added.Name) },
            SessionStatement.Release released => session with { Block = Release(block, PositionOf(block, released.Name)) },
            _ => RollBackTo(session, block, PositionOf(block, ((SessionStatement.RollBackTo)statement).Name)),
        };
    }

    private static SqlBlock Add(SqlSession session, SqlBlock block, string name)
    {
        if (block.Savepoints.Length >= GeoLimits.SavepointsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded,
                $"a transaction can have {GeoLimits.SavepointsMax} savepoints; release those that it does not need");
        }

        return block with
        {
            Savepoints = block.Savepoints.Add(
                new(name, block.RollBackTo ?? block.Steps, session.Settings, block.LocalSettings) { AdvisoryLevel = block.AdvisoryLevel }),
        };
    }

    // As in PostgreSQL, READ ONLY ends with the savepoint after which it was set.
    private static SqlBlock Release(SqlBlock block, int position)
    {
        var readOnly = block.Savepoints[position].LocalSettings.GetValueOrDefault(SessionSettings.ReadOnly);
        var settings = SessionSettings.With(block.LocalSettings, SessionSettings.ReadOnly, readOnly);
        return block with { Savepoints = block.Savepoints[..position], LocalSettings = settings };
    }

    private static SqlSession RollBackTo(SqlSession session, SqlBlock block, int position)
    {
        var savepoint = block.Savepoints[position];
        return session with
        {
            Settings = savepoint.Settings,
            Block = block with
            {
                Savepoints = block.Savepoints[..(position + 1)],
                RollBackTo = savepoint.Steps,
                AdvisoryLevel = savepoint.AdvisoryLevel,
                LocalSettings = savepoint.LocalSettings,
                HasFailed = false,
            },
        };
    }

    // The newest savepoint with a name hides the others.
    private static int PositionOf(SqlBlock block, string name)
    {
        var (position, found) = block.Savepoints.Index().LastOrDefault(one => one.Item.Name == name);
        if (found is null)
        {
            throw new SqlException(SqlStates.UndefinedSavepoint, $"savepoint \"{name}\" does not exist");
        }

        return position;
    }
}
