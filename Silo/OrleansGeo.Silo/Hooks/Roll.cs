namespace OrleansGeo.Silo.Hooks;

/// <summary>
/// Replaces the outdated pods of a region. A ready pod is deleted only when all pods of the region are ready and its node has the restart
/// permit of the cluster. So a specification that does not work stops the upgrade after one pod.
/// </summary>
internal sealed class Roll(KubernetesNamespace kubernetes, RegionNodes nodes, Waiter waiter)
{
    /// <summary>Returns when all pods are up to date and ready, or at once if none is ready and none is outdated.</summary>
    /// <exception cref="HookFailedException">A step took too long.</exception>
    public async Task RunAsync()
    {
        // These may be the pods of a failed upgrade, and the cluster permits nothing until they are back. One whose node still runs waits
        // for the permit by itself.
        var pods = await waiter.CallAsync(kubernetes.PodsAsync);
        foreach (var pod in pods.Where(static pod => pod.IsOutdated && !pod.IsReady))
        {
            waiter.Print($"replacing {pod.Name}, which is not ready");
            await waiter.CallAsync(() => kubernetes.DeletePodAsync(pod));
        }

        if (!pods.Any(static pod => pod.IsReady || pod.IsOutdated))
        {
            waiter.Print("no pod is ready yet. Not waiting for them, because they may need regions that are not installed yet");
            return;
        }

        while (await NextAsync() is { } pod)
        {
            waiter.Print($"replacing {pod.Name}");
            if (!await waiter.CallAsync(() => kubernetes.DeletePodAsync(pod)))
            {
                // The pod was replaced by other means. Its successor will not restart, so its permit would block all others.
                await waiter.CallAsync(async () => await nodes.CallAsync(await kubernetes.PodsAsync(), HttpMethod.Delete, PermitOf(pod)));
            }
        }

        waiter.Print("all pods are up to date and ready");
    }

    private static string PermitOf(NodePod pod) => $"/v1/nodes/{pod.Name}/restart-permit";

    // Waits until an outdated pod may be deleted. Returns null if there is none.
    private async Task<NodePod?> NextAsync()
    {
        NodePod? next = null;
        await waiter.UntilAsync(async () =>
        {
            var pods = await kubernetes.PodsAsync();
            if (pods.FirstOrDefault(static pod => !pod.IsReady) is { } missing)
            {
                return $"{missing.Name} is not ready";
            }

            next = pods.FirstOrDefault(static pod => pod.IsOutdated);
            if (next is null || await RefusalAsync(pods, next) is not { } refusal)
            {
                return null;
            }

            return $"{next.Name} cannot restart: {refusal}";
        });
        return next;
    }

    private async Task<string?> RefusalAsync(IReadOnlyList<NodePod> pods, NodePod pod) =>
        (await nodes.CallAsync(pods, HttpMethod.Post, PermitOf(pod))).Refusal;
}
