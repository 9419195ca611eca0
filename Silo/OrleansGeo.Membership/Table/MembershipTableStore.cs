namespace OrleansGeo.Membership;

/// <summary>The outcome of a read or change of the membership table.</summary>
public abstract record TableOutcome
{
    private TableOutcome()
    {
    }

    /// <summary>The table after the read or change.</summary>
    public sealed record Done(MembershipTable Table) : TableOutcome;

    /// <summary>The change is not possible in the current table, and was not made.</summary>
    public sealed record Declined(MembershipTable Table) : TableOutcome;

    /// <summary>Nothing was changed: no majority of the databases answered, or other changes interfered in every attempt.</summary>
    public sealed record Unavailable(string Reason) : TableOutcome;

    /// <summary>The change may have been made, or may still be made once.</summary>
    public sealed record Unknown(string Reason) : TableOutcome;
}

/// <summary>
/// Stores the membership table in a register. A change is a function of the table, which is evaluated again if the register has changed
/// meanwhile. So a sign of life of one silo does not prevent the update of another. The version of the table decides whether an update is
/// still valid.
/// </summary>
public sealed class MembershipTableStore(RegisterClient register)
{
    private const int TriesMax = 16;

    /// <summary>Returns the table as it was at some time during the call.</summary>
    public async Task<TableOutcome> ReadAsync(CancellationToken cancellation) => Decode(await register.ReadAsync(cancellation));

    /// <summary>Returns the table without any write, as <see cref="RegisterClient.PeekAsync"/> describes.</summary>
    public async Task<TableOutcome> PeekAsync(CancellationToken cancellation) => Decode(await register.PeekAsync(cancellation));

    /// <summary>Changes the table. The function returns null if the change is not possible. It may be called several times.</summary>
    public async Task<TableOutcome> ChangeAsync(Func<MembershipTable, MembershipTable?> change, CancellationToken cancellation)
    {
        var read = await register.ReadAsync(cancellation);
        if (read is not ReadOutcome.Found(var version, var bytes))
        {
            return new TableOutcome.Unavailable(((ReadOutcome.Unavailable)read).Reason);
        }

        for (var i = 0; i < TriesMax; i++)
        {
            var table = MembershipTable.Decode(bytes.Span);
            if (change(table) is not { } changed)
            {
                return new TableOutcome.Declined(table);
            }

            if (changed.Equals(table))
            {
                return new TableOutcome.Done(table);
            }

            switch (await register.TryChangeAsync(version, changed.Encode(), cancellation))
            {
                case ChangeOutcome.Changed:
                    return new TableOutcome.Done(changed);
                case ChangeOutcome.Conflict conflict:
                    (version, bytes) = (conflict.Version, conflict.Bytes);
                    break;
                case ChangeOutcome.Unavailable none:
                    return new TableOutcome.Unavailable(none.Reason);
                case ChangeOutcome.Unknown unknown:
                    return new TableOutcome.Unknown(unknown.Reason);
            }
        }

        return new TableOutcome.Unavailable($"other changes of the membership table interfered in each of {TriesMax} attempts");
    }

    private static TableOutcome Decode(ReadOutcome read) => read switch
    {
        ReadOutcome.Found found => new TableOutcome.Done(MembershipTable.Decode(found.Bytes.Span)),
        ReadOutcome.Unavailable none => new TableOutcome.Unavailable(none.Reason),
        var other => throw new InvalidOperationException($"unexpected outcome: {other}"),
    };
}
