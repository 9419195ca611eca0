using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Applies the changes of a switch. Each depends on the state before it, so none of their entries may be applied twice.</summary>
internal sealed class SwitchApplier(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: the right half of a split does not know the switch.</summary>
    public const string BugForgottenOnSplit = "switches.forgotten-on-split";

    private PreparedWrites Prepared => replica.Data.Prepared;

    public void Apply(SwitchCommand command, GroupCommitBatch turn)
    {
        foreach (var write in command.Prepared)
        {
            SwitchKeys.EncodeWrite(turn.Key, write.Key);
            if (write.Kind == WriteKind.Delete)
            {
                turn.Batch.Delete(turn.Key.Written);
            }
            else
            {
                turn.Batch.Put(turn.Key.Written, Encode(write, turn.Buffer));
            }
        }

        foreach (var write in command.Unfolded)
        {
            SwitchKeys.EncodeWrite(turn.Key, write.Key);
            turn.Batch.Delete(turn.Key.Written);
            MvccKey.Encode(turn.Key, write.Key, command.UnfoldedAt);
            turn.Batch.Put(turn.Key.Written, Encode(write, turn.Buffer));
            RowApplier.NoteCommitted(replica, write.Key, write.Value.Length, command.UnfoldedAt);
        }

        Store(command.State, turn);
    }

    /// <summary>Follows a lock that was written, or resolved with the timestamp of its commit if it has one.</summary>
    public void NoteLock(HlcTimestamp? commit, GroupCommitBatch turn) =>
        Store(Prepared.State! with { CommittedAt = commit }, turn);

    /// <summary>Takes over the switch of the left half of a split.</summary>
    public void Inherit(RangeReplica left, GroupCommitBatch turn)
    {
        if (left.Data.Prepared.State is { } state && !PlantedBug.Is(BugForgottenOnSplit))
        {
            Store(state, turn);
            left.Switch.Gate.NoteChange(turn);
        }
    }

    private static ReadOnlySpan<byte> Encode(KeyWrite write, CodecWriter buffer)
    {
        MvccValue.Encode(buffer, write.Value.Span);
        return write.Value.IsEmpty ? MvccValue.EncodedTombstone : buffer.Written;
    }

    private void Store(SwitchState? state, GroupCommitBatch turn)
    {
        var span = replica.Descriptor!.Span;
        SwitchKeys.EncodeState(turn.Key, span.Start);
        if (state is null)
        {
            var bounds = SwitchKeys.WriteBounds(span);
            turn.Batch.Delete(turn.Key.Written);
            turn.Batch.DeleteRange(bounds.Start, bounds.End);
        }
        else
        {
            turn.Batch.Put(turn.Key.Written, state.Encode());
            node.Clock.Raise(state.CommittedAt ?? state.BegunAt);
        }

        Prepared.State = state;
        replica.Log.RequireStoredIndex();
        replica.Switch.Gate.NoteChange(turn);
    }
}
