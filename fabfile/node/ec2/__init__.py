"""EC2 as one of its instances sees it.  Without boto3, whose import would delay a failover by a second."""
