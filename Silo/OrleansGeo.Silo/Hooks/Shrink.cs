using System.Net;
using OrleansGeo.Protocol;

namespace OrleansGeo.Silo.Hooks;

/// <summary>
/// Decommissions the nodes whose pods an upgrade is about to remove, and then deletes their disks. A disk that stayed would be given to the
/// next pod of this name, which could never become ready with it. The nodes of the other pods stay, also if an earlier upgrade has begun
/// to remove them.
/// </summary>
internal sealed class Shrink(KubernetesNamespace kubernetes, RegionNodes nodes, Waiter waiter)
{
    private readonly List<string> _decommissioned = [];
    private readonly HashSet<string> _podsWithNodes = new(StringComparer.Ordinal);
    private int _replicasMin = int.MaxValue;

    /// <summary>Returns when the other pods can be removed.</summary>
    /// <param name="kept">The number of pods that each StatefulSet keeps. One that is not named keeps none.</param>
    /// <exception cref="HookFailedException">The cluster needs one of the nodes, or their replicas do not move.</exception>
    public async Task RunAsync(IReadOnlyDictionary<string, int> kept)
    {
        var pods = await waiter.CallAsync(kubernetes.PodsAsync);
        var removed = pods.Where(pod => pod.Ordinal >= kept.GetValueOrDefault(pod.Set)).ToList();
        await KeepAsync(pods, [.. pods.Except(removed).Select(static pod => pod.Name)]);
        if (removed.Count == 0)
        {
            waiter.Print("no node is removed");
            return;
        }

        var names = removed.Select(static pod => pod.Name).ToHashSet(StringComparer.Ordinal);
        await waiter.UntilAsync(() => EmptyAsync(names));
        foreach (var pod in removed)
        {
            // Only the cluster's own word that a node has left is a reason to delete data.
            if (_podsWithNodes.Contains(pod.Name))
            {
                await waiter.CallAsync(() => kubernetes.DeleteDiskAsync(pod));
                waiter.Print($"{pod.Name} has left the cluster, and its disk is deleted with its pod");
            }
            else
            {
                waiter.Print($"{pod.Name} is not a node of the cluster; its disk is kept");
            }
        }
    }

    private static string DecommissionOf(string node) => $"/v1/nodes/{node}/decommission";

    // One attempt only, because an upgrade must be able to repair a region whose nodes do not answer. A replaced node is not live.
    private async Task KeepAsync(IReadOnlyList<NodePod> pods, HashSet<string> staying)
    {
        try
        {
            var list = await nodes.CallAsync(pods, HttpMethod.Get, "/v1/nodes");
            var leaving = (list.Body?["nodes"]?.AsArray() ?? [])
                .Where(static node => (string?)node!["standing"] is "leaving" or "left" && (bool)node["live"]!)
                .Select(static node => (string)node!["name"]!);
            foreach (var node in leaving.Where(node => staying.Contains(NodeNames.SiloOf(node))))
            {
                var refusal = (await nodes.CallAsync(pods, HttpMethod.Delete, DecommissionOf(node))).Refusal;
                waiter.Print(refusal is null ? $"{node} stays in the cluster" : $"{node} is still being decommissioned: {refusal}");
            }
        }
        catch (HttpRequestException failure)
        {
            waiter.Print($"cannot check whether a node that stays is being decommissioned: {failure.Message}");
        }
    }

    private async Task<string?> EmptyAsync(HashSet<string> removed)
    {
        var asked = (await kubernetes.PodsAsync()).OrderBy(pod => removed.Contains(pod.Name)).ToList();
        var list = await nodes.CallAsync(asked, HttpMethod.Get, "/v1/nodes");
        if (list.Refusal is not null || !(bool)list.Body!["majority"]!)
        {
            return list.Refusal ?? "this region does not reach a majority of the nodes";
        }

        var all = list.Body["nodes"]!.AsArray()
            .Select(static node => (Name: (string)node!["name"]!, Standing: (string)node["standing"]!, Replicas: (int)node["replicas"]!))
            .Where(node => removed.Contains(NodeNames.SiloOf(node.Name))).ToList();
        _podsWithNodes.UnionWith(all.Select(static node => NodeNames.SiloOf(node.Name)));
        var remaining = all.Where(static node => node.Standing != "left").ToList();
        foreach (var node in remaining.Where(static node => node.Standing != "leaving"))
        {
            if (await DecommissionAsync(asked, node.Name) is { } refusal)
            {
                return refusal;
            }
        }

        var replicas = remaining.Sum(static node => node.Replicas);
        if (replicas < _replicasMin)
        {
            _replicasMin = replicas;
            waiter.Extend();
        }

        return remaining.Count == 0 ? null : $"{replicas} replicas are still on {string.Join(", ", remaining.Select(static n => n.Name))}";
    }

    private async Task<string?> DecommissionAsync(List<NodePod> asked, string node)
    {
        _decommissioned.Add(node);
        var answer = await nodes.CallAsync(asked, HttpMethod.Post, DecommissionOf(node));
        if (answer.Status != HttpStatusCode.UnprocessableEntity)
        {
            return answer.Refusal;
        }

        // The upgrade will not happen, so the other nodes stay too.
        foreach (var other in _decommissioned.Distinct(StringComparer.Ordinal).Where(other => other != node))
        {
            await waiter.UntilAsync(async () =>
            {
                var cancelled = await nodes.CallAsync(asked, HttpMethod.Delete, DecommissionOf(other));
                return cancelled.Status == HttpStatusCode.NotFound ? null : cancelled.Refusal;
            });
        }

        throw new HookFailedException($"No node is removed: {answer.Refusal}");
    }
}
