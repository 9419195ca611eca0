namespace OrleansGeo.Ranges;

/// <summary>Passes the messages of an envelope to the parts of the node that they are for.</summary>
internal sealed class IncomingMessages(Node node)
{
    private readonly Dictionary<NodeId, DuplicateFilter> _duplicateFilters = [];

    public void Receive(Envelope envelope)
    {
        Invariant.Holds(envelope.To == node.Id);
        if (node.Exclusion.Excludes(envelope.From))
        {
            node.Exclusion.TellExcluded(envelope);
            return;
        }

        if (node.Migration.IsPending)
        {
            node.Migration.Receive(envelope);
            return;
        }

        if (node.Version.Refuses(envelope))
        {
            return;
        }

        node.Admission.Check(envelope);
        if (node.Admission.IsPending && envelope.Messages is not [SeedAdmissionMessage or ClockReport or VersionReport])
        {
            return;
        }

        node.Version.Observe(envelope);
        foreach (var message in envelope.Liveness)
        {
            node.PeerClocks.Observe(message);
            node.Messages.NoteIncarnation(message.From, message.Incarnation);
            node.Liveness.Receive(message, node.Clock.Mono(), node.Clock.Peek());
        }

        foreach (var message in envelope.Consensus)
        {
            node.Exclusion.StopIfRecoveryWasMissed(message);
            if (node.Space.MustIgnore(message))
            {
                node.Space.NoteIgnored(message);
            }
            else if (node.Creation.FindOrAdd(message) is { } replica)
            {
                node.Enter(replica, message, static (replica, message) => replica.Receive(message));
                for (var i = 0; i < message.Entries.Count; i++)
                {
                    node.Turns.NoteArrived(message.Entries[i].Payload.Length);
                }
            }
        }

        var isFirstCopy = envelope.Messages.Count > 0 && IsFirstCopy(envelope);
        foreach (var message in envelope.Messages)
        {
            if (isFirstCopy || message is not RangeRequest)
            {
                Receive(envelope.From, message);
            }
        }

        if (envelope.Liveness.Count > 0)
        {
            node.Heartbeats.BoundsMayHaveMoved();
        }

        if (!node.Liveness.Effects.IsEmpty)
        {
            node.Turns.Hurry();
        }
    }

    private bool IsFirstCopy(Envelope envelope)
    {
        if (PlantedBug.Is("engine.requests-may-double"))
        {
            return true;
        }

        if (!_duplicateFilters.TryGetValue(envelope.From, out var filter))
        {
            _duplicateFilters[envelope.From] = filter = new();
        }

        return envelope.ToIncarnation == node.Incarnation && filter.TryEnter(envelope.FromIncarnation, envelope.Sequence);
    }

    private void Receive(NodeId from, NodeMessage message)
    {
        switch (message)
        {
            case RangeRequest request:
                node.IncomingRequests.Receive(from, request);
                break;
            case RangeReply reply:
                node.Clock.TryObserve(reply.Clock);
                node.Calls.Complete(reply.CallId, new(reply.Outcome, reply.ServedBy, reply.Path, CallFailure.None));
                break;
            case ClosedUpdate update:
                node.Closed.Receive(from, update);
                break;
            case ClosedResync:
                node.Closed.Resync(from);
                break;
            case GlobalReadLeaseRequest ask:
                node.Heartbeats.AnswerLeaseRequest(from, ask);
                break;
            case GlobalReadLeaseUpdate update:
                node.GlobalReadLeases.Take(from, update);
                break;
            case VersionReport report:
                node.Upgrade.Receive(from, report);
                break;
            case ClockReport report:
                node.ClockMeasurement.Receive(from, report);
                node.Admission.EndIfGranted();
                break;
            case SeedAdmissionMessage admission:
                node.Admission.Receive(from, admission);
                break;
            case UnfitReplicas unfit:
                node.Health.Receive(from, unfit);
                break;
            case SnapshotCancel cancel:
                node.Snapshots.Cancel(from, cancel);
                break;
            case SnapshotFetch fetch:
                node.Snapshots.Answer(from, fetch);
                break;
            case SnapshotPart part:
                if (node.Replicas.TryGetValue(part.Range, out var receiver))
                {
                    node.Enter(receiver, (from, part), static (replica, sent) => replica.Snapshots.Receive(sent.from, sent.part));
                }

                break;
            default:
                Invariant.Fail($"a message of type {message.GetType().Name}");
                break;
        }
    }
}
