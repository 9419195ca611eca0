namespace OrleansGeo.Membership;

/// <summary>
/// The operations of an operator on acceptors: create a register once, and readmit an acceptor that was excluded or lost its record.
/// </summary>
public static class RegisterSeats
{
    /// <summary>Creates the records of all acceptors. Can be repeated safely, and continues after an interruption.</summary>
    public static Task<SeatingOutcome> FoundAsync(IEnumerable<IAcceptor> acceptors, CancellationToken cancellation) =>
        SeatAsync([.. acceptors.OrderBy(acceptor => acceptor.Identity.Index)], Seating.Found, cancellation);

    /// <summary>
    /// Creates a new record for an acceptor that was excluded or lost its record. The record follows from those of the other acceptors.
    /// </summary>
    public static Task<SeatingOutcome> ReadmitAsync(IEnumerable<IAcceptor> acceptors, string name, CancellationToken cancellation)
    {
        ImmutableArray<IAcceptor> all = [.. acceptors.OrderBy(acceptor => acceptor.Identity.Index)];
        var target = all.Select(acceptor => acceptor.Identity.Acceptor).ToList().IndexOf(name);
        return target < 0
            ? Task.FromResult<SeatingOutcome>(new SeatingOutcome.Declined($"the acceptor '{name}' does not exist"))
            : SeatAsync(all, (set, replies) => Seating.Readmit(set, target, replies), cancellation);
    }

    private static async Task<SeatingOutcome> SeatAsync(
        ImmutableArray<IAcceptor> acceptors,
        Func<ImmutableArray<AcceptorIdentity>, IReadOnlyList<AcceptorReply?>, SeatingPlan> plan,
        CancellationToken cancellation)
    {
        var replies = await Task.WhenAll(acceptors.Select(acceptor => Inspect(acceptor, 0, cancellation)));

        // An acceptor that lost writes may not have been detected yet. Inspect it again with the highest count that the others know.
        for (var i = 0; i < acceptors.Length; i++)
        {
            var floor = replies.OfType<AcceptorReply.Answer>().Select(answer => answer.Report.Witnessed[i]).DefaultIfEmpty().Max();
            if (replies[i] is AcceptorReply.Answer answer && answer.Report.Writes < floor)
            {
                replies[i] = await Inspect(acceptors[i], floor, cancellation);
            }
        }

        switch (plan([.. acceptors.Select(acceptor => acceptor.Identity)], replies))
        {
            case SeatingPlan.Declined declined:
                return new SeatingOutcome.Declined(declined.Reason);
            case SeatingPlan.Seats seats:
                foreach (var state in seats.States)
                {
                    if (!await acceptors[state.Identity.Index].SeatAsync(state, cancellation))
                    {
                        return new SeatingOutcome.Declined($"'{state.Identity.Acceptor}' got a record from another process meanwhile");
                    }
                }

                return new SeatingOutcome.Seated(true);
            default:
                return new SeatingOutcome.Seated(false);
        }
    }

    private static async Task<AcceptorReply?> Inspect(IAcceptor acceptor, long floor, CancellationToken cancellation)
    {
        try
        {
            return await acceptor.AskAsync(new AcceptorRequest.Inspect(floor), cancellation);
        }
        catch (Exception)
        {
            return null;
        }
    }
}
